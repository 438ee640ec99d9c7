package dev.sm.internal.cache.topology;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.cache.node.PoolNode;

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
		public void onUsedOnOldNode(byte[] key, PoolNode source, PoolNode target, long migrationId) {
		}

		@Override
		public CompletableFuture<KeyMover.Result> move(List<byte[]> keys, PoolNode source, PoolNode target,
				long migrationId) {
			return CompletableFuture.failedFuture(new IllegalStateException("nothing moves"));
		}

	};

	/**
	 * Called when a node has rejected a request because it is in another phase of the
	 * migration.
	 */
	void onPhaseMismatch();

	/** Called when a key was used on its old node. A passive migration then moves it. */
	void onUsedOnOldNode(byte[] key, PoolNode source, PoolNode target, long migrationId);

	/** Moves keys immediately, for a command that only their new node may execute. */
	CompletableFuture<KeyMover.Result> move(List<byte[]> keys, PoolNode source, PoolNode target, long migrationId);

}
