package dev.sm.internal.call;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.UnknownShardException;
import dev.sm.internal.ownership.runtime.ShardLookup;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.PeerDirectory;
import org.jspecify.annotations.Nullable;

/**
 * The owners among the instances that have registered their port in the coordination
 * store. Thread-safe.
 */
public final class RegisteredOwners implements Owners {

	private final ShardLookup shards;

	private final PeerDirectory directory;

	public RegisteredOwners(ShardingRuntime runtime, PeerDirectory directory) {
		this.shards = new ShardLookup(runtime);
		this.directory = directory;
	}

	@Override
	public @Nullable Peer ownerOf(String service, String shardId) {
		return this.directory.ownerOf(service, shardId);
	}

	@Override
	public void checkOwnerExpected(String service, String shardId) {
		if (this.shards.hasNoSuccessor(service)) {
			throw new OwnerUnavailableException("this instance stops, and no other one takes over");
		}
		checkExists(service, shardId);
	}

	@Override
	public void checkWorthRetrying(String service, String shardId) {
		checkExists(service, shardId);
		this.shards.failure(service, shardId).ifPresent((reason) -> {
			throw new OwnerUnavailableException("the shard is failing, because " + reason);
		});
	}

	private void checkExists(String service, String shardId) {
		if (!this.shards.mayExistBlocking(service, shardId)) {
			throw new UnknownShardException("The service '" + service + "' has no shard '" + shardId + "'");
		}
	}

	@Override
	public void close() {
		this.directory.close();
	}

}
