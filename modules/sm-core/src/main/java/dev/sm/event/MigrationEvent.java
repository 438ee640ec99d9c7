package dev.sm.event;

/**
 * Event published when a migration, which moves keys between the nodes of a cache pool,
 * enters its next phase. Each instance publishes it. Immutable.
 *
 * @param pool the name of the pool
 * @param migration the number of the migration; grows with every migration and abort
 * @param step the phase that has begun; {@link MigrationPhase#STABLE} at the end
 * @param aborted whether the migration has been aborted. At its end, the pool then has
 * the weights that it had before
 */
public record MigrationEvent(String pool, long migration, MigrationPhase step, boolean aborted) implements SmEvent {

}
