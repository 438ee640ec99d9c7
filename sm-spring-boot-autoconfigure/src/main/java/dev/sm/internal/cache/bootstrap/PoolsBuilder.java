package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.function.LongSupplier;

import dev.sm.cache.CacheCodec;
import dev.sm.continuum.ContinuumAlgorithm;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.NodeDecorator;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.storage.NodeFactory;
import org.jspecify.annotations.Nullable;

/**
 * Builder of an application's pools. Not thread-safe.
 */
public final class PoolsBuilder {

	final List<PoolSettings> settings = new ArrayList<>();

	final List<NodeFactory> factories = new ArrayList<>();

	final List<ContinuumAlgorithm> algorithms = new ArrayList<>();

	@Nullable CacheCodec codec;

	CacheListener listener = CacheListener.NONE;

	NearCache.@Nullable Factory near;

	NodeDecorator decorator = NodeDecorator.NONE;

	@Nullable CoordinationStore store;

	String storePrefix = "/sm";

	Duration startTimeout = Duration.ofSeconds(60);

	String participant = "unnamed";

	Duration sessionTtl = Duration.ofSeconds(10);

	Executor loadExecutor = ForkJoinPool.commonPool();

	@Nullable LongSupplier clock;

	@Nullable String zone;

	boolean sharedStore = true;

	PoolsBuilder() {
	}

	/** Adds pools. */
	public PoolsBuilder pools(Collection<PoolSettings> settings) {
		this.settings.addAll(settings);
		return this;
	}

	/**
	 * Adds factories for types of nodes. The first factory that supports a URL's scheme
	 * is used.
	 */
	public PoolsBuilder nodeFactories(Collection<? extends NodeFactory> factories) {
		this.factories.addAll(factories);
		return this;
	}

	/** Adds continuum algorithms to the built-in ones. */
	public PoolsBuilder algorithms(Collection<? extends ContinuumAlgorithm> algorithms) {
		this.algorithms.addAll(algorithms);
		return this;
	}

	/**
	 * Sets the codec for values other than {@code byte[]} and {@code String}. Without a
	 * codec, only those, numbers and booleans can be stored.
	 */
	public PoolsBuilder codec(@Nullable CacheCodec codec) {
		this.codec = codec;
		return this;
	}

	/** Sets the listener for the results of commands. */
	public PoolsBuilder listener(CacheListener listener) {
		this.listener = listener;
		return this;
	}

	/** Sets the factory of near caches, for pools that have one. */
	public PoolsBuilder near(NearCache.@Nullable Factory near) {
		this.near = near;
		return this;
	}

	/** Sets the decorator of all nodes. By default, nodes are not decorated. */
	public PoolsBuilder decorator(NodeDecorator decorator) {
		this.decorator = decorator;
		return this;
	}

	/**
	 * Sets the coordination store for weights and migrations. Without a store, the
	 * configured weights are used.
	 * @param store the store, which is not closed with the pools
	 * @param prefix the prefix of all of sm's keys, such as {@code /sm}
	 * @param timeout the maximum time that startup waits for the store
	 */
	public PoolsBuilder coordinationStore(CoordinationStore store, String prefix, Duration timeout) {
		this.store = store;
		this.storePrefix = prefix;
		this.startTimeout = timeout;
		return this;
	}

	/**
	 * Sets whether other processes share the store, which is the default. If they do not,
	 * pools on servers that other processes may use reject migrations.
	 */
	public PoolsBuilder sharedStore(boolean shared) {
		this.sharedStore = shared;
		return this;
	}

	/** Sets the participant that this instance is in migrations. */
	public PoolsBuilder participant(String id, Duration sessionTtl) {
		this.participant = id;
		this.sessionTtl = sessionTtl;
		return this;
	}

	/**
	 * Sets the executor for asynchronous loads. By default, they run on the common pool.
	 */
	public PoolsBuilder loadExecutor(Executor executor) {
		this.loadExecutor = executor;
		return this;
	}

	/**
	 * Sets the clock. By default, it is the JVM's.
	 * @param clock returns nanoseconds from an arbitrary origin and never goes back
	 */
	public PoolsBuilder clock(LongSupplier clock) {
		this.clock = clock;
		return this;
	}

	/**
	 * Sets the availability zone of this instance. Replicated pools prefer to read from
	 * nodes in the same zone.
	 * @param zone the zone, or {@code null}
	 */
	public PoolsBuilder zone(@Nullable String zone) {
		this.zone = zone;
		return this;
	}

	/**
	 * Creates the pools. Waits for the store, but not for the nodes. Each node gets a
	 * ping, so that it connects and loads its client before the first operation. The
	 * listener is not notified of these pings.
	 * @throws InvalidPoolException if the settings of a pool are invalid
	 * @throws dev.sm.storage.InvalidNodeException if the settings of a node are invalid
	 * @throws dev.sm.coordination.CoordinationException if the store did not respond in
	 * time
	 */
	public Pools build() {
		Pools pools = new Pools(this.settings.stream().map(PoolSettings::name).toList(), () -> this);
		pools.make(false);
		return pools;
	}

}
