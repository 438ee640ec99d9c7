package dev.sm.internal.simulation;

/**
 * What simulated processes share.
 *
 * @param time the common clock
 * @param store the coordination store
 * @param network the way to it
 */
public record SimulatedSite(SimulationTimeline time, SimulatedStore store, SimulatedNetwork network) {

}
