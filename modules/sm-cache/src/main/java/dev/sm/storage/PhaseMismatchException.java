package dev.sm.storage;

/**
 * Thrown when a node rejects a command because it is in another phase of the migration.
 * Nothing was changed.
 */
@SuppressWarnings("serial")
public class PhaseMismatchException extends NodeException {

	public PhaseMismatchException(String node, MigrationCommand.Guard guard, String record) {
		super("node '" + node + "' has another state than migration " + guard.migrationId() + " of pool '"
				+ guard.pool() + "' expects: its record is '" + record + "'", null);
	}

}
