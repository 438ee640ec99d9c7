package dev.sm.internal.cache.migration;

import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationRefusedException;
import dev.sm.event.MigrationPhase;
import org.jspecify.annotations.Nullable;

/**
 * The state of a pool's migration, stored in one document that all instances follow.
 * Immutable.
 * <p>
 * A migration goes from STABLE through PURGE, AWARE, RUN, CLOSED and NEW back to STABLE;
 * {@link MigrationPhase} describes these steps. An abort before RUN leads through CANCEL
 * to STABLE. A later abort swaps the two layouts, and continues with SETTLE and RUN, so
 * that the keys move back.
 *
 * @param migrationId grows whenever a migration begins, ends or is aborted, so that nodes
 * can reject the commands from before
 * @param mode the mode, or {@code null} if no migration is running
 * @param from the layout that the keys leave
 * @param to the new layout, or the current one if no migration is running
 * @param copying whether the controller moves all keys. If not, only keys that are used
 * move, and the migration cannot be aborted once it is CLOSED
 * @param automatic whether the migration ends by itself once all keys have moved
 * @param aborting whether the migration is on its way back to the layout that it began
 * with
 * @param sweep whether the leftovers of the last migration must still be removed
 * @param startedAtEpochMillis when the migration started, in milliseconds since 1970, or
 * 0
 */
public record Phase(long migrationId, MigrationPhase step, @Nullable MigrationMode mode, Layout from, Layout to,
		boolean copying, boolean automatic, boolean aborting, boolean sweep, long startedAtEpochMillis) {

	/** The id that a pool starts with, so that 0 precedes every migration. */
	static final long FIRST_ID = 1;

	private static final Comparator<Phase> ORDER = Comparator.comparingLong(Phase::migrationId)
		.thenComparingInt(Phase::rank);

	static Phase stable(long migrationId, Layout layout) {
		return new Phase(migrationId, MigrationPhase.STABLE, null, layout, layout, false, false, false, false, 0);
	}

	/**
	 * Returns the first phase of a new migration. It keeps {@code sweep}, because the
	 * leftovers of the previous migration must still be removed if this one is aborted.
	 * @param source the current layout, which names its continuum if the new one does
	 */
	public Phase begin(Layout source, Layout target, MigrationMode how, boolean auto, long nowEpochMillis) {
		return new Phase(this.migrationId + 1, MigrationPhase.PURGE, how, source, target, how == MigrationMode.ACTIVE,
				auto, false, this.sweep, nowEpochMillis);
	}

	public Phase at(MigrationPhase next) {
		return new Phase(this.migrationId, next, this.mode, this.from, this.to, this.copying, this.automatic,
				this.aborting, this.sweep, this.startedAtEpochMillis);
	}

	/** Ends a migration whose keys are all on their new nodes. */
	Phase finished() {
		return new Phase(this.migrationId + 1, MigrationPhase.STABLE, null, this.from, this.to, false, false, false,
				true, 0);
	}

	Phase swept() {
		return stable(this.migrationId, this.to);
	}

	/**
	 * Returns the phase that an abort leads to, or {@code null} if it changes nothing.
	 * @throws MigrationRefusedException if there is nothing that can be aborted
	 */
	public @Nullable Phase abort(String pool) {
		// Guarantee C3: reversing an aborted migration again would complete it.
		if (this.aborting) {
			return null;
		}
		return switch (this.step) {
			case STABLE, CANCEL -> throw refused("there is no migration of pool '" + pool + "' to abort");
			case PURGE, AWARE -> cancel();
			case RUN, SETTLE -> reverse();
			case CLOSED -> {
				// Guarantee C3: keys that are left on their old nodes may already have
				// been reported as absent. An abort would restore their stale values.
				if (!this.copying) {
					throw refused("the migration of pool '" + pool
							+ "' is ending and can no longer be aborted. Migrate back instead");
				}
				yield reverse();
			}
			case NEW -> throw refused("the migration of pool '" + pool + "' has ended; migrate back instead");
		};
	}

	/** Whether this phase is the end of an aborted migration that was in another one. */
	boolean endsAbortOf(Phase before) {
		// An instance may have missed the phases of the abort.
		return this.step == MigrationPhase.STABLE && before.step != MigrationPhase.STABLE
				&& this.to.equals(before.aborting ? before.to : before.from);
	}

	/** Returns the exception for a request about a pool that exists. */
	public static MigrationRefusedException refused(String reason) {
		return new MigrationRefusedException(reason, false);
	}

	/** Aborts a migration that has not moved any keys yet. */
	public Phase cancel() {
		return new Phase(this.migrationId + 1, MigrationPhase.CANCEL, this.mode, this.from, this.from, false, true,
				true, this.sweep, this.startedAtEpochMillis);
	}

	Phase cancelled() {
		return new Phase(this.migrationId, MigrationPhase.STABLE, null, this.from, this.from, false, false, false,
				this.sweep, 0);
	}

	/** Reverses a migration: keys that have moved go back, and it ends automatically. */
	public Phase reverse() {
		return new Phase(this.migrationId + 1, MigrationPhase.SETTLE, this.mode, this.to, this.from, true, true,
				!this.aborting, false, this.startedAtEpochMillis);
	}

	/**
	 * Returns how instances route their operations in this phase. PURGE and CANCEL have
	 * the view from before the migration, whose id is lower by one and by two. Followers
	 * never adopt an earlier view, so during CANCEL each keeps the one that it has.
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
	 * Whether this phase comes before one that was seen in the store earlier. If so, the
	 * store has lost data, and the other phase must be restored.
	 * <p>
	 * An abort is an exception, because the migration may have gone on since the store
	 * lost it. CANCEL is never restored, since keys may have moved by now. A reversal is
	 * not restored once its migration can no longer be aborted.
	 */
	boolean precedes(Phase seen) {
		boolean ending = this.step == MigrationPhase.NEW || (this.step == MigrationPhase.CLOSED && !this.copying);
		boolean obsoleteAbort = seen.step == MigrationPhase.CANCEL
				|| (seen.step == MigrationPhase.SETTLE && ending && seen.migrationId == this.migrationId + 1);
		return !obsoleteAbort && ORDER.compare(this, seen) < 0;
	}

	/**
	 * Whether a node's record proves that the pool has left this phase. At the end of NEW
	 * and CANCEL, the controller writes the stable records before the stable phase. That
	 * is the normal order, so it does not count as being behind.
	 */
	boolean isBehind(Phase recorded) {
		if (recorded.step != MigrationPhase.STABLE) {
			return ORDER.compare(this, recorded) < 0;
		}
		long expectedId = (this.step == MigrationPhase.NEW) ? this.migrationId + 1 : this.migrationId;
		return recorded.migrationId > expectedId;
	}

	/** Returns the position of this phase among those with the same migration id. */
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
		Set<String> nodes = new TreeSet<>(nodesWithKeys(this.from.weights()));
		nodes.addAll(nodesWithKeys(this.to.weights()));
		return nodes;
	}

	public static Set<String> nodesWithKeys(Map<String, Integer> weights) {
		Set<String> nodes = new TreeSet<>();
		weights.forEach((node, weight) -> {
			if (weight > 0) {
				nodes.add(node);
			}
		});
		return nodes;
	}

	/**
	 * The part of a phase that decides how an instance routes its operations. Several
	 * steps share one view, because only the nodes need to tell them apart.
	 *
	 * @param migrationId the id that commands for moving keys carry
	 * @param isMigrating whether keys may be on their old or on their new node
	 * @param to the new layout, which equals {@code from} unless keys may move
	 */
	public record View(long migrationId, boolean isMigrating, Layout from, Layout to) {

		/** Whether this view comes before another one. */
		boolean precedes(View other) {
			if (this.migrationId != other.migrationId) {
				return this.migrationId < other.migrationId;
			}
			return this.isMigrating && !other.isMigrating;
		}

	}

}
