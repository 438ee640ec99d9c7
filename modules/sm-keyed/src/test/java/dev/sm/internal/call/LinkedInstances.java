package dev.sm.internal.call;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.call.UnknownShardException;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.peer.Peer;
import io.micrometer.observation.ObservationRegistry;

/**
 * Instances that call each other without a network. Each starts as the owner of the shard
 * of its name, and so the keys that begin with that letter.
 */
final class LinkedInstances implements AutoCloseable {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private static final int CONCURRENCY = 64;

	private final Map<String, Peer> peers = new ConcurrentHashMap<>();

	private final Map<String, ServedShards> served = new ConcurrentHashMap<>();

	private final Map<String, Calls> calls = new ConcurrentHashMap<>();

	private final Map<String, Peer> owners = new ConcurrentHashMap<>();

	/** Starts an instance with one bean, and returns the proxy of that bean. */
	<T> T start(String name, T target) {
		return start(name, target, TIMEOUT);
	}

	<T> T start(String name, T target, Duration timeout) {
		return start(name, target, TestOwner.settings(timeout, CONCURRENCY, () -> Stage.READY));
	}

	<T> T start(String name, T target, Startup startup) {
		return start(name, target,
				new Calls.Settings(TIMEOUT, CONCURRENCY, false, getClass().getClassLoader(), startup));
	}

	private <T> T start(String name, T target, Calls.Settings settings) {
		Duration timeout = settings.timeout();
		KeyedBean<T> bean = new KeyedBean<>(target, () -> this.calls.get(name));
		ServedShards shards = new ServedShards(Map.of(KeyedBean.SERVICE, timeout));
		this.served.put(name, shards);
		this.calls.put(name, new Calls(bean.methods, shards, new RunningCalls(timeout, CONCURRENCY), settings,
				ObservationRegistry.NOOP, new KeyTraffic(() -> 0), (notice) -> {
				}, (peer, threads) -> {
					this.peers.put(name, peer);
					return new Directory();
				}));
		assign(name, name);
		return bean.proxy;
	}

	private void assign(String shardId, String instance) {
		TestOwner.announce(this.served.get(instance), Event.ADD, new LosableShard(shardId, 1));
		this.owners.put(shardId, this.peers.get(instance));
	}

	/** Returns the shard that an instance has started with. */
	LosableShard shardOf(String instance) {
		return (LosableShard) this.served.get(instance).find(KeyedBean.SERVICE, instance);
	}

	/** Moves the shard that an instance has started with, without a handoff. */
	void failOver(String from, String to) {
		shardOf(from).lose();
		assign(from, to);
	}

	Peer peer(String instance) {
		return this.peers.get(instance);
	}

	/** Sends all further calls for a shard to a peer, which may inject faults. */
	void route(String shardId, Peer peer) {
		this.owners.put(shardId, peer);
	}

	void stop(String instance) {
		this.calls.remove(instance).close();
	}

	@Override
	public void close() {
		this.calls.keySet().forEach(this::stop);
	}

	private final class Directory implements Owners {

		@Override
		public Peer ownerOf(String service, String shardId) {
			return LinkedInstances.this.owners.get(shardId);
		}

		@Override
		public void checkOwnerExpected(String service, String shardId) {
			throw new UnknownShardException(shardId);
		}

	}

}
