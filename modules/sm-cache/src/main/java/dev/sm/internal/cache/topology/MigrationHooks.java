package dev.sm.internal.cache.topology;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * What a {@link MigratingRequest} tells or asks of the pool's migration. Implementations
 * are thread-safe, and must not block.
 */
public interface MigrationHooks {

	/** The hooks of a pool that never migrates. */
	MigrationHooks NONE = new MigrationHooks() {

		@Override
		public void onPhaseMismatch() {
		}

		@Override
		public boolean isSettling(long migrationId) {
			return false;
		}

		@Override
		public boolean isPassive(long migrationId) {
			return false;
		}

		@Override
		public CompletableFuture<KeyMover.Result> move(Transfer transfer, List<byte[]> keys) {
			return CompletableFuture.failedFuture(new IllegalStateException("nothing moves"));
		}

	};

	/**
	 * Called when a node has rejected a request because it is in another phase of the
	 * migration.
	 */
	void onPhaseMismatch();

	/**
	 * Whether a migration is the reversal of an aborted one, whose last moves may still
	 * be unfinished.
	 */
	boolean isSettling(long migrationId);

	/** Whether a migration is running in which only the keys that are used move. */
	boolean isPassive(long migrationId);

	/** Moves keys immediately, for a command that their new node is to execute. */
	CompletableFuture<KeyMover.Result> move(Transfer transfer, List<byte[]> keys);

}
