package dev.sm.internal.cache.topology;

import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.cache.node.PoolNode;

/**
 * Callbacks from requests to the migration of a pool. Thread-safe; must not block.
 */
public interface MigrationHooks {

	/** Hooks without migration support. */
	MigrationHooks NONE = new MigrationHooks() {

		@Override
		public void refused() {
		}

		@Override
		public void used(byte[] key, PoolNode source, PoolNode target, long migrationId) {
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
	void refused();

	/** Called when a key was used on its old node. */
	void used(byte[] key, PoolNode source, PoolNode target, long migrationId);

	/** Moves keys now. */
	CompletableFuture<KeyMover.Result> move(List<byte[]> keys, PoolNode source, PoolNode target, long migrationId);

}
