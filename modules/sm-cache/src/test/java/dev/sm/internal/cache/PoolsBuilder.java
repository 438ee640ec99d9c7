package dev.sm.internal.cache;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.function.LongSupplier;

import dev.sm.cache.CacheCodec;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.bootstrap.PoolComponents;
import dev.sm.internal.cache.bootstrap.PoolCoordination;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.json.JsonCacheCodec;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.json.ValueMapper;
import dev.sm.storage.NodeFactory;

/**
 * Builds pools without an application context. They can have memory nodes. Unless they
 * get a store, they have a place of their own in a local one.
 */
public final class PoolsBuilder {

	private static final CoordinationStore LOCAL = LocalCoordinationStore.shared("test-pools");

	private final List<PoolSettings> settings = new ArrayList<>();

	private final List<NodeFactory> factories = new ArrayList<>();

	private CoordinationStore store = LOCAL;

	private String prefix = "/" + UUID.randomUUID();

	private Duration startTimeout = Duration.ofSeconds(60);

	private String application = "application";

	private String participant = "unnamed";

	private Duration sessionTtl = Duration.ofSeconds(10);

	private CacheCodec codec = new JsonCacheCodec(new ValueMapper(ValueMapper.builder().build()));

	private CacheListener listener = CacheListener.NONE;

	private NearCache.Factory near;

	private Executor loadExecutor = ForkJoinPool.commonPool();

	private String zone;

	private LongSupplier clock = System::nanoTime;

	public PoolsBuilder pools(List<PoolSettings> settings) {
		this.settings.addAll(settings);
		return this;
	}

	public PoolsBuilder nodeFactories(List<NodeFactory> factories) {
		this.factories.addAll(factories);
		return this;
	}

	public PoolsBuilder coordinationStore(CoordinationStore store, String prefix, Duration startTimeout) {
		this.store = store;
		this.prefix = prefix;
		this.startTimeout = startTimeout;
		return this;
	}

	public PoolsBuilder participant(String id, Duration sessionTtl) {
		this.participant = id;
		this.sessionTtl = sessionTtl;
		return this;
	}

	public PoolsBuilder application(String name) {
		this.application = name;
		return this;
	}

	public PoolsBuilder codec(CacheCodec codec) {
		this.codec = codec;
		return this;
	}

	public PoolsBuilder listener(CacheListener listener) {
		this.listener = listener;
		return this;
	}

	public PoolsBuilder near(NearCache.Factory near) {
		this.near = near;
		return this;
	}

	public PoolsBuilder loadExecutor(Executor loadExecutor) {
		this.loadExecutor = loadExecutor;
		return this;
	}

	public PoolsBuilder zone(String zone) {
		this.zone = zone;
		return this;
	}

	public PoolsBuilder clock(LongSupplier clock) {
		this.clock = clock;
		return this;
	}

	public Pools build() {
		List<NodeFactory> all = new ArrayList<>(this.factories);
		all.add(new MemoryNodeFactory());
		return new Pools(this.settings, null,
				new PoolCoordination(this.store, this.prefix, true, this.startTimeout, this.application,
						this.application, this.participant, this.sessionTtl),
				new PoolComponents(all, List.of(), this.codec, this.listener, this.near, NodeDecorator.NONE,
						this.loadExecutor, this.zone, this.clock));
	}

}
