package dev.sm.cache;

/**
 * Thrown when a request for a migration is rejected. Nothing was changed.
 */
@SuppressWarnings("serial")
public class MigrationRefusedException extends RuntimeException {

	private final boolean unknownPool;

	public MigrationRefusedException(String message, boolean unknownPool) {
		super(message);
		this.unknownPool = unknownPool;
	}

	/**
	 * Returns whether the request was rejected because the pool does not exist.
	 * @return whether the pool is unknown
	 */
	public boolean isUnknownPool() {
		return this.unknownPool;
	}

}
