package dev.sm.architecture.plants.unguardedmethod.keyvalue;

abstract class GuardedController {

}
