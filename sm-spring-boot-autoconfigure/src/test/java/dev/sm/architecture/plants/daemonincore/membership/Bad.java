package dev.sm.architecture.plants.daemonincore.membership;

import dev.sm.concurrent.DaemonThreads;

class Bad {

	void start() {
		DaemonThreads.create("bad", () -> {
		}).start();
	}

}
