package dev.sm.internal.cache.migration;

import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationPhase;
import org.jspecify.annotations.Nullable;

/**
 * Phase of a pool's migration, stored in a single document that all instances follow.
 * Immutable.
 *
 * @param migrationId the id of the migration, which grows with every migration and every
 * abort
 * @param mode the mode, or {@code null} if no migration is running
 * @param to the new layout; the current one if no migration is running
 * @param automatic whether the migration ends automatically once all keys have moved
 * @param sweep whether leftovers must still be removed
 * @param startedAt when the migration started, in milliseconds since 1970, or 0
 */
public record Phase(long migrationId, MigrationPhase step, @Nullable MigrationMode mode, Layout from, Layout to,
		boolean copying, boolean automatic, boolean sweep, long startedAt) {

	/** The id that a pool starts with, so that 0 precedes every migration. */
	static final long FIRST = 1;

	private static final Comparator<Phase> ORDER = Comparator.comparingLong(Phase::migrationId)
		.thenComparingInt(Phase::rank);

	static Phase stable(long migrationId, Layout layout) {
		return new Phase(migrationId, MigrationPhase.STABLE, null, layout, layout, false, false, false, 0);
	}

	/**
	 * Starts a migration, whose first step removes leftovers from the new nodes.
	 * Leftovers of the previous migration must still be removed if this one is aborted.
	 * @param source the current layout, which names its continuum if the new one does
	 */
	public Phase begin(Layout source, Layout target, MigrationMode how, boolean auto, long now) {
		return new Phase(this.migrationId + 1, MigrationPhase.PURGE, how, source, target, how == MigrationMode.ACTIVE,
				auto, this.sweep, now);
	}

	public Phase at(MigrationPhase next) {
		return new Phase(this.migrationId, next, this.mode, this.from, this.to, this.copying, this.automatic,
				this.sweep, this.startedAt);
	}

	/** Ends a migration whose keys are all on their new nodes. */
	Phase finished() {
		return new Phase(this.migrationId + 1, MigrationPhase.STABLE, null, this.from, this.to, false, false, true, 0);
	}

	Phase swept() {
		return stable(this.migrationId, this.to);
	}

	/** Aborts a migration that has not moved any keys yet. */
	public Phase cancel() {
		return new Phase(this.migrationId + 1, MigrationPhase.CANCEL, this.mode, this.from, this.from, false, true,
				this.sweep, this.startedAt);
	}

	Phase cancelled() {
		return new Phase(this.migrationId, MigrationPhase.STABLE, null, this.from, this.from, false, false, this.sweep,
				0);
	}

	/** Reverses a migration: keys that have moved go back, and it ends automatically. */
	public Phase turn() {
		return new Phase(this.migrationId + 1, MigrationPhase.SETTLE, this.mode, this.to, this.from, true, true, false,
				this.startedAt);
	}

	/**
	 * Returns the view that instances have in this phase. While a migration is being
	 * aborted before keys move, instances that know of it continue as before, and others
	 * need not learn of it.
	 */
	public View view() {
		return switch (this.step) {
			case STABLE, NEW -> new View(this.migrationId, false, this.to, this.to);
			case PURGE -> new View(this.migrationId - 1, false, this.from, this.from);
			case CANCEL -> new View(Math.max(0, this.migrationId - 2), false, this.from, this.from);
			case AWARE, SETTLE, RUN, CLOSED -> new View(this.migrationId, true, this.from, this.to);
		};
	}

	/**
	 * Whether the store has gone back in time if it has this phase, and had another one.
	 * A request to abort is dropped if the migration may have gone too far meanwhile.
	 */
	boolean precedes(Phase seen) {
		boolean ending = this.step == MigrationPhase.NEW || (this.step == MigrationPhase.CLOSED && !this.copying);
		boolean request = seen.step == MigrationPhase.CANCEL
				|| (seen.step == MigrationPhase.SETTLE && ending && seen.migrationId == this.migrationId + 1);
		return !request && ORDER.compare(this, seen) < 0;
	}

	/**
	 * Whether a node's record proves that the pool has left this phase. Records become
	 * stable before the store does, which is left to the controller.
	 */
	boolean isBehind(Phase recorded) {
		return (recorded.step == MigrationPhase.STABLE)
				? recorded.migrationId > this.migrationId + ((this.step == MigrationPhase.NEW) ? 1 : 0)
				: ORDER.compare(this, recorded) < 0;
	}

	private int rank() {
		return switch (this.step) {
			case PURGE, CANCEL -> 0;
			case AWARE, SETTLE -> 1;
			case RUN -> 2;
			case CLOSED -> 3;
			case NEW -> 4;
			case STABLE -> this.sweep ? 5 : 6;
		};
	}

	/** Returns the nodes that hold keys before or after the migration. */
	public Set<String> nodes() {
		Set<String> nodes = new TreeSet<>(holding(this.from.weights()));
		nodes.addAll(holding(this.to.weights()));
		return nodes;
	}

	public static Set<String> holding(Map<String, Integer> weights) {
		Set<String> nodes = new TreeSet<>();
		weights.forEach((node, weight) -> {
			if (weight > 0) {
				nodes.add(node);
			}
		});
		return nodes;
	}

	/**
	 * View that an instance has of a migration, whose id its commands carry.
	 *
	 * @param isMigrating whether keys may be on their old or on their new node
	 * @param to the new layout, the same unless keys may move
	 */
	public record View(long migrationId, boolean isMigrating, Layout from, Layout to) {

		/** Whether this view precedes another one, so that its operations must end. */
		boolean before(View other) {
			return this.migrationId < other.migrationId
					|| (this.migrationId == other.migrationId && this.isMigrating && !other.isMigrating);
		}

	}

}
