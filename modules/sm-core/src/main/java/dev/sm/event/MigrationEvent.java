package dev.sm.event;

/**
 * Event published when a migration, which moves keys between the nodes of a cache pool,
 * enters its next phase. Each instance publishes it. Immutable.
 *
 * @param pool the name of the pool
 * @param migration the number of the migration; grows with every migration and abort
 * @param step the phase that has begun; {@link MigrationPhase#STABLE} at the end
 */
public record MigrationEvent(String pool, long migration, MigrationPhase step) implements SmEvent {

}
