package dev.sm.architecture.plants.backdoor.cache.node;

public class Hidden {

}
