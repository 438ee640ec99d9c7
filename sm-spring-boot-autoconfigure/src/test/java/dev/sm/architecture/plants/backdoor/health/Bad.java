package dev.sm.architecture.plants.backdoor.health;

import dev.sm.architecture.plants.backdoor.cache.node.Hidden;

class Bad {

	Hidden hidden = new Hidden();

}
