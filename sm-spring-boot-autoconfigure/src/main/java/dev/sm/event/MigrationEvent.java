package dev.sm.event;

/**
 * Event published when a pool's migration enters its next phase. Each instance publishes
 * it. Immutable.
 *
 * @param pool the name of the pool
 * @param migration the number of the migration; grows with every migration and abort
 * @param step the step, as in {@code GET /actuator/migration}; {@code STABLE} at the end
 */
public record MigrationEvent(String pool, long migration, String step) implements SmEvent {

}
