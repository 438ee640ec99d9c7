package dev.sm.storage;

/**
 * Says how far a pool's migrations have come. Each node stores it, and only ever replaces
 * it by a later one, so that a late command of an earlier migration has no effect.
 *
 * @param migrationId the id of the migration: 0 to 2<sup>53</sup>; it grows with every
 * migration and with every abort
 * @param stage the node's stage of the migration
 * @param placement describes the placement that the node is filled with, in printable
 * ASCII without spaces; empty if unknown. Nodes store it as it is
 */
public record NodeRecord(long migrationId, Stage stage, String placement) implements Comparable<NodeRecord> {

	public NodeRecord {
		if (migrationId < 0 || migrationId > Fence.MAX_EPOCH) {
			throw new IllegalArgumentException(
					"'migrationId' of a node's record must be between 0 and 2^53 (was " + migrationId + ")");
		}
		if (placement.chars().anyMatch((ch) -> ch <= ' ' || ch >= 0x7f)) {
			throw new IllegalArgumentException(
					"'placement' of a node's record must be printable ASCII without spaces (was '" + placement + "')");
		}
	}

	/**
	 * Compares the progress of two records; the fingerprint is ignored.
	 */
	@Override
	public int compareTo(NodeRecord other) {
		int migrations = Long.compare(this.migrationId, other.migrationId);
		return (migrations != 0) ? migrations : this.stage.compareTo(other.stage);
	}

	/**
	 * Returns the record as text: id, stage and fingerprint, separated by spaces.
	 * @return the text
	 */
	public String format() {
		return this.migrationId + " " + this.stage + " " + this.placement;
	}

	/**
	 * Parses the text of a record.
	 * @param text the text
	 * @return the record
	 * @throws IllegalArgumentException if it is invalid
	 */
	public static NodeRecord parse(String text) {
		String[] parts = text.split(" ", -1);
		if (parts.length != 3 || !parts[0].matches("[0-9]{1,16}")) {
			throw new IllegalArgumentException(
					"a node's record must be a number, a stage and a fingerprint (was '" + text + "')");
		}
		return new NodeRecord(Long.parseLong(parts[0]), Stage.valueOf(parts[1]), parts[2]);
	}

	/** Stage of a node in a migration. */
	public enum Stage {

		/** No key moves yet: only the old node is used. */
		PREP,

		/**
		 * The migration was reversed, and marks from before may be left. Only commands
		 * for {@linkplain MigrationCommand.Guard#settled() settled} keys are executed.
		 */
		SETTLE,

		/**
		 * Keys move: the old node decides as long as it has a key; no key is created
		 * there.
		 */
		RUN,

		/** Values that are left on the old node are no longer read. */
		CLOSED

	}

}
