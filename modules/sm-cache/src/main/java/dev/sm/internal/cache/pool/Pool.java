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
 * The parts of a running pool. A caller builds a request with {@link #requests()}, and
 * sends it with {@link #dispatcher()}. Thread-safe.
 *
 * @param configured the settings and nodes, which a refresh may change
 * @param requests the factory of requests without an epoch
 */
public record Pool(ConfiguredNodes configured, TopologyHistory topologies, KeyEncoder keys, RequestFactory requests,
		CommandDispatcher dispatcher, Executor loadExecutor, @Nullable NearCache near) {

	private static final Logger logger = LoggerFactory.getLogger(Pool.class);

	public static Pool of(ConfiguredNodes configured, TopologyHistory topologies, KeyEncoder keys, CacheCodec codec,
			CommandDispatcher dispatcher, Executor loadExecutor, @Nullable NearCache near) {
		PoolSettings settings = configured.settings();
		RequestFactory requests = new RequestFactory(settings.name(), keys,
				new ValueSerializer(codec, settings.values()), settings.defaultTtl(), null);
		return new Pool(configured, topologies, keys, requests, dispatcher, loadExecutor, near);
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
