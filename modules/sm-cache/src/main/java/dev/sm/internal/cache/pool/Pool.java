package dev.sm.internal.cache.pool;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.PoolDescription;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.command.ValueSerializer;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running pool. A caller builds a request with {@link #requests()}, and sends it with
 * {@link #dispatcher()}. Thread-safe.
 */
public final class Pool {

	private static final Logger logger = LoggerFactory.getLogger(Pool.class);

	/** The settings and nodes, which a refresh may change. */
	private final ConfiguredNodes configured;

	private final TopologyHistory topologies;

	private final KeyEncoder keys;

	/** The factory of requests without an epoch. */
	private final RequestFactory requests;

	private final CommandDispatcher dispatcher;

	private final Executor loadExecutor;

	private final @Nullable NearCache near;

	public Pool(ConfiguredNodes configured, TopologyHistory topologies, KeyEncoder keys, CacheCodec codec,
			CommandDispatcher dispatcher, Executor loadExecutor, @Nullable NearCache near) {
		this.configured = configured;
		this.topologies = topologies;
		this.keys = keys;
		PoolSettings settings = configured.settings();
		this.requests = new RequestFactory(settings.name(), keys, new ValueSerializer(codec, settings.values()),
				settings.defaultTtl(), null);
		this.dispatcher = dispatcher;
		this.loadExecutor = loadExecutor;
		this.near = near;
	}

	public ConfiguredNodes configured() {
		return this.configured;
	}

	public TopologyHistory topologies() {
		return this.topologies;
	}

	public KeyEncoder keys() {
		return this.keys;
	}

	public RequestFactory requests() {
		return this.requests;
	}

	public CommandDispatcher dispatcher() {
		return this.dispatcher;
	}

	public Executor loadExecutor() {
		return this.loadExecutor;
	}

	public @Nullable NearCache near() {
		return this.near;
	}

	public String name() {
		return settings().name();
	}

	public PoolSettings settings() {
		return this.configured.settings();
	}

	public Topology topology() {
		return this.topologies.current();
	}

	/** Starts to connect every node, without waiting. The future never fails. */
	public CompletableFuture<Void> warmUp() {
		return Futures.each(topology().nodes(), PoolNode::warmUp);
	}

	/** Describes the pool without a request to its nodes. */
	public PoolDescription describe() {
		return PoolStatus.describe(this);
	}

	/** Pings every node; the future never fails. */
	public CompletableFuture<Void> probe() {
		return Futures.each(topology().nodes(), this.dispatcher::probe);
	}

	public void close() {
		this.dispatcher.close();
		for (PoolNode node : topology().nodes()) {
			try {
				node.close();
			}
			catch (RuntimeException ex) {
				logger.warn("Node '{}' of pool '{}' could not be closed", node.id(), name(), ex);
			}
		}
	}

}
