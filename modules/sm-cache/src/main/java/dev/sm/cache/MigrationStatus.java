package dev.sm.cache;

import java.time.Instant;
import java.util.Map;

import dev.sm.event.MigrationPhase;
import org.jspecify.annotations.Nullable;

/**
 * Status of a pool's {@linkplain PoolMigrations migration}. Immutable.
 *
 * @param step the phase; {@link MigrationPhase#STABLE} if no migration is running
 * @param mode the mode, or {@code null} if no migration is running
 * @param from the weights before the migration
 * @param to the weights after the migration; the current weights if none is running
 * @param moved the number of keys that sm has copied. Keys that move because they are
 * used are not counted
 * @param remaining the number of keys that have yet to move, or {@code null} while it is
 * unknown
 * @param share the share of all possible keys that moves: 0 to 1
 * @param startedAt when the migration started, or {@code null} if none is running
 * @param problem why the migration does not advance, as a text for operators, or
 * {@code null} if no reason is known. It also names an instance that cannot follow a
 * migration which has already ended
 * @param aborting whether the migration has been aborted, and the keys are on their way
 * back. In that case, {@code to} holds the weights that the pool had before it began
 */
public record MigrationStatus(MigrationPhase step, @Nullable MigrationMode mode, Map<String, Integer> from,
		Map<String, Integer> to, long moved, @Nullable Long remaining, double share, @Nullable Instant startedAt,
		@Nullable String problem, boolean aborting) {

	/**
	 * Returns the name of the {@link #step() step}, as the endpoint shows it.
	 * @return {@code "STABLE"} if no migration is running
	 */
	public String phase() {
		return this.step.name();
	}

}
