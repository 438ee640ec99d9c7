package dev.sm.internal.cache.migration;

import java.util.Set;
import java.util.TreeSet;

import dev.sm.coordination.Entry;
import dev.sm.internal.cache.InvalidPoolException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Parses phases for {@link MigrationParticipant}, and decides whether this instance can
 * follow them. It cannot if its configuration lacks a node or the continuum of the phase,
 * because it would look for keys on the wrong nodes. Runs on the event loop.
 */
final class PhaseReader {

	private static final Logger logger = LoggerFactory.getLogger(PhaseReader.class);

	private final MigrationContext context;

	/** The last phase that passed the check, which is too costly to repeat. */
	private @Nullable Phase followable;

	private @Nullable Phase logged;

	PhaseReader(MigrationContext context) {
		this.context = context;
	}

	/** Parses the phase of a document; returns {@code null} if it is invalid. */
	@Nullable Phase read(Entry entry) {
		try {
			return PhaseDocument.parse(entry.value());
		}
		catch (IllegalArgumentException ex) {
			logger.error("Cannot read document '{}'. Pool '{}' keeps its state: {}", entry.key(), this.context.pool(),
					ex.getMessage());
			return null;
		}
	}

	/**
	 * Returns the reason why this instance's configuration cannot follow a phase, and
	 * logs it once; {@code null} if it can.
	 */
	@Nullable CannotFollowException findAndLogObstacle(Phase phase) {
		CannotFollowException obstacle = phase.equals(this.followable) ? null : findObstacle(phase);
		if (obstacle == null) {
			this.followable = phase;
		}
		else if (!phase.equals(this.logged)) {
			this.logged = phase;
			logger.error("This instance cannot follow a migration, and nodes will reject its connections: {}",
					obstacle.getMessage());
		}
		return obstacle;
	}

	private @Nullable CannotFollowException findObstacle(Phase phase) {
		String instance = "instance '" + this.context.instance() + "' ";
		String ofMigration = " of migration " + phase.migrationId() + " of pool '" + this.context.pool() + "'";
		Set<String> missing = new TreeSet<>(phase.nodes());
		this.context.nodes().nodes().forEach((node) -> missing.remove(node.id()));
		if (!missing.isEmpty()) {
			return new CannotFollowException(instance + "lacks the nodes " + missing + ofMigration
					+ ". Add them to its configuration, and refresh or restart it", null);
		}
		try {
			// Building the topology is the check: it fails for an unusable continuum.
			var _ = this.context.topology().apply(new Phase.View(phase.migrationId(), true, phase.from(), phase.to()));
			return null;
		}
		catch (InvalidPoolException ex) {
			return new CannotFollowException(
					instance + "cannot use the continuum" + ofMigration + ": " + ex.getMessage(), ex);
		}
	}

	/** Thrown when a migration needs something that is not configured. */
	@SuppressWarnings("serial")
	static final class CannotFollowException extends IllegalStateException {

		private CannotFollowException(String message, @Nullable Throwable cause) {
			super(message, cause);
		}

	}

}
