package dev.sm.testkit;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.UnknownShardException;
import dev.sm.internal.call.Owners;
import dev.sm.internal.call.ServedShards;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.Permits.Permit;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.peer.Peer;

/**
 * The way of calls among the participants of a simulated cluster. Only the sockets are
 * missing, and a call waits for an owner in virtual time.
 */
final class SimulatedCalls implements Owners {

	/** The default of {@code sm.calls.timeout}. */
	static final Duration TIMEOUT = Duration.ofSeconds(30);

	private static final Duration STEP = Duration.ofMillis(10);

	private final SimulatedCluster cluster;

	private final String prefix;

	private final List<Member> members = new CopyOnWriteArrayList<>();

	SimulatedCalls(SimulatedCluster cluster, String prefix) {
		this.cluster = cluster;
		this.prefix = prefix;
	}

	/**
	 * @param answers whether the participant is neither gone nor paused
	 */
	SimulatedCalls join(Peer peer, ServedShards shards, BooleanSupplier answers) {
		this.members.add(new Member(peer, shards, answers));
		return this;
	}

	/**
	 * A call asks first on its caller's thread. Only the test's own may let time pass, so
	 * the calls that a keyed method makes do not wait.
	 */
	@Override
	public Peer ownerOf(String service, String shardId) {
		if (this.cluster.isDrivenByCurrentThread()) {
			for (long steps = TIMEOUT.dividedBy(STEP); steps > 0 && find(service, shardId) == null
					&& exists(service, shardId); steps--) {
				this.cluster.advance(STEP);
			}
		}
		return find(service, shardId);
	}

	private Peer find(String service, String shardId) {
		return this.members.stream()
			.filter((member) -> member.answers().getAsBoolean() && serves(member, service, shardId))
			.map(Member::peer)
			.findFirst()
			.orElse(null);
	}

	/** Whether a participant runs new calls for a shard. */
	private static boolean serves(Member member, String service, String shardId) {
		ManagedShard shard = member.shards().find(service, shardId);
		if (shard == null) {
			return false;
		}
		try (Permit permit = shard.calls().tryAcquire(false)) {
			return permit != null;
		}
	}

	private boolean exists(String service, String shardId) {
		return ShardCount.isFixed(shardId, this.cluster.services().counts().get(service)) || !this.cluster.site()
			.store()
			.list(ServiceKeys.of(this.prefix, service).spec(shardId))
			.entries()
			.isEmpty();
	}

	@Override
	public void checkOwnerExpected(String service, String shardId) {
		if (!exists(service, shardId)) {
			throw new UnknownShardException("The service '" + service + "' has no shard '" + shardId + "'");
		}
		throw new OwnerUnavailableException("no participant serves the shard. Call cluster.settle() first");
	}

	private record Member(Peer peer, ServedShards shards, BooleanSupplier answers) {
	}

}
