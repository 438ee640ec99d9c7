package dev.sm.internal.cache.loading;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.SimulatedTime;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.command.PlainCodec;
import dev.sm.internal.cache.loading.Waiters.Turn;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.internal.cache.pool.CommandDispatcher;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.cache.topology.MigratingRequest;
import dev.sm.internal.cache.topology.MigrationHooks;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.ValueWithTtl;

/**
 * Simulated instances that load and evict one key. The network delays and reorders
 * commands; loaders are slow and fail, and instances die. The value is the version that
 * its source had when the load began, and each eviction follows a new version.
 */
final class LoadWorld {

	private static final long MS = 1_000_000;

	private static final Duration TTL = Duration.ofSeconds(5);

	private static final Duration DEADLINE = Duration.ofSeconds(6);

	/** The time that the network's delays can add to a claim or to a wait. */
	private static final Duration SLOWEST_POLLS = Duration.ofSeconds(3);

	private static final byte[] KEY = { 'k' };

	private static final Loads.Key NAME = new Loads.Key(ByteBuffer.wrap(KEY), null);

	private final PoolSettings settings = TestPools.memory(1,
			(pool) -> pool.timeout(Duration.ofSeconds(2)).loadDeadline(DEADLINE));

	private final SimulatedTime time;

	private final Plant plant;

	private final NodeStorage node;

	private final List<Instance> instances = new ArrayList<>();

	private final List<Run> running = new ArrayList<>();

	/** When the node first had the lease of each owner. */
	private final Map<String, Long> acquiredAt = new HashMap<>();

	/** The owners of the leases that a further load has joined. */
	private final Set<String> joined = new HashSet<>();

	/** By version, when the last slow load that has read it ended. */
	private final Map<Long, Long> slowLoadEnds = new HashMap<>();

	private long version;

	/** The newest version whose eviction has returned. */
	private long evicted;

	private int evicting;

	private int answered;

	private int loads;

	private String violation;

	LoadWorld(long seed, Plant plant, boolean traced) {
		this.time = new SimulatedTime(seed, traced);
		this.plant = plant;
		this.node = new MemoryNodeFactory(() -> this.time.now() / MS)
			.create(new NodeConfig("n1", "memory:", null, null, Duration.ofSeconds(1), null));
	}

	/** Lets callers come for a while, waits until all must have ended, and judges. */
	String run(long millis) {
		long end = this.time.now() + millis * MS;
		// its clock stands still, so that its own thread never times a command out
		try (PoolTimer timer = new PoolTimer(() -> 0, this.time::after)) {
			for (int i = 0; i < 3; i++) {
				this.instances.add(new Instance(timer));
			}
			come(timer, end);
			this.time.runUntil(end);
			// No later eviction ends the lease of this instance, so it must expire.
			replace(0, timer);
			this.time.runUntil(end + Duration.ofHours(2).toNanos());
		}
		if (now(NodeCommand.Get.of(Lease.nameOf(KEY))).get(0) != null) {
			fail("a lease has outlived all loads");
		}
		if (this.instances.stream().anyMatch((instance) -> instance.open > 0)) {
			fail("a call has not ended");
		}
		return this.violation;
	}

	/** Makes a pool of one node that has no time but the timer's. */
	static Pool pool(PoolSettings settings, NodeStorage node, PoolTimer timer) {
		TopologyHistory topologies = new TopologyHistory(new Topology(
				Continuum.of(ContinuumSpec.of("weighted").with("n1", 1)),
				List.of(new PoolNode(settings.nodes().get(0), 0, node, TestPools.permissiveBulkhead(), List.of())),
				Map.of("n1", 1)), false);
		CommandDispatcher dispatcher = new CommandDispatcher(settings, timer, CacheListener.NONE,
				new MigratingRequest.Context("p", topologies, MigrationHooks.NONE, timer.later(), timer.clock()), null);
		return new Pool(new ConfiguredNodes(settings, topologies.current().nodes()), topologies,
				new KeyEncoder("", NestedPools.NONE), new PlainCodec(), dispatcher, Runnable::run, null);
	}

	int answered() {
		return this.answered;
	}

	int loads() {
		return this.loads;
	}

	List<String> trace() {
		return this.time.trace();
	}

	private void come(PoolTimer timer, long end) {
		int index = this.time.below(this.instances.size());
		Instance instance = this.instances.get(index);
		if (this.time.chance(0.005)) {
			replace(index, timer);
		}
		else if (this.time.chance(0.08)) {
			instance.evict();
		}
		else {
			instance.call();
		}
		if (this.time.now() < end) {
			this.time.after(this.time.between(0, this.time.chance(0.7) ? 5 * MS : 400 * MS), () -> come(timer, end));
		}
	}

	/** Lets an instance die, and starts another. */
	private void replace(int index, PoolTimer timer) {
		Instance instance = this.instances.set(index, new Instance(timer));
		instance.dead = true;
		this.running.removeIf((run) -> run.instance() == instance);
	}

	private void fail(String why) {
		this.time.note("world", why);
		if (this.violation == null) {
			this.violation = why;
		}
	}

	@SuppressWarnings("unchecked")
	private <R> R execute(NodeCommand<R> command) {
		if (command instanceof NodeCommand.PutIfAbsent put && put.entry().key().length > KEY.length) {
			if (this.plant == Plant.LEASE_IS_SHARED) {
				return (R) Boolean.TRUE;
			}
		}
		if (command instanceof NodeCommand.Replace change && change.value() != null) {
			String to = text(change.value());
			if (this.plant == Plant.LEASE_NEVER_EXPIRES && to.startsWith("loading")) {
				return (R) now(new NodeCommand.Replace(change.key(), change.expected(), change.value(), null, null));
			}
			if (this.plant == Plant.END_LEAVES_NO_TRACE && to.startsWith("ended")) {
				return (R) now(new NodeCommand.Replace(change.key(), change.expected(), null, null, null));
			}
		}
		if (this.plant == Plant.LEASE_LOOKS_OLD && command instanceof NodeCommand.GetWithTtl get) {
			return (R) new ValueWithTtl(now(get).value(), 1);
		}
		if (this.plant == Plant.NO_WAIT_FOR_THE_STORE && command instanceof NodeCommand.Get get) {
			byte[] content = now(get).get(0);
			if (content != null && text(content).startsWith("storing")) {
				return (R) List.of("ended *".getBytes(StandardCharsets.UTF_8));
			}
		}
		R result = now(command);
		if (Boolean.TRUE.equals(result) && command instanceof NodeCommand.PutIfAbsent put) {
			onWrite(text(put.entry().value()));
		}
		if (Boolean.TRUE.equals(result) && command instanceof NodeCommand.Replace change && change.value() != null) {
			onWrite(text(change.value()));
		}
		return result;
	}

	private void onWrite(String content) {
		if (!content.startsWith("loading")) {
			return;
		}
		String owner = content.split(" ", -1)[1];
		Long since = this.acquiredAt.putIfAbsent(owner, this.time.now());
		if (since != null) {
			this.joined.add(owner);
			// The node counts whole milliseconds.
			if (this.time.now() - since < DEADLINE.toNanos() - MS) {
				fail("a lease was joined before its deadline");
			}
		}
	}

	private <R> R now(NodeCommand<R> command) {
		return this.node.execute(command).toCompletableFuture().join();
	}

	private static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.UTF_8);
	}

	/** A running application, and its connection to the node. */
	private final class Instance implements NodeStorage {

		private final LoadWorld world = LoadWorld.this;

		private final SimulatedTime time = LoadWorld.this.time;

		private final Pool pool;

		private final Loads loads;

		private boolean dead;

		private int open;

		private Instance(PoolTimer timer) {
			this.pool = pool(this.world.settings, this, timer);
			this.loads = new Loads(this.pool);
		}

		@Override
		public <R> CompletionStage<R> execute(NodeCommand<R> command) {
			CompletableFuture<R> answer = new CompletableFuture<>();
			if (this.dead) {
				return CompletableFuture.failedFuture(new IllegalStateException("dead"));
			}
			this.time.after(this.time.delay(), () -> {
				R result = this.world.execute(command);
				this.time.after(this.time.delay(), () -> answer.complete(result));
			});
			return answer;
		}

		private void evict() {
			long version = ++this.world.version;
			this.time.note("evicts", version);
			this.open++;
			this.world.evicting++;
			this.world.running.clear();
			new Evictions(this.pool).async(this.pool.requests().delete("k")).whenComplete((existed, failure) -> {
				this.open--;
				this.world.evicting--;
				if (failure == null) {
					this.time.note("evicted", version);
					this.world.evicted = Math.max(this.world.evicted, version);
				}
			});
		}

		private void call() {
			long atLeast = this.world.evicted;
			long version = this.world.version;
			long calledAt = this.time.now();
			boolean quiet = this.world.evicting == 0;
			this.open++;
			this.pool.dispatcher()
				.async(this.pool.requests().<byte[]>get("k", byte[].class))
				.thenCompose((present) -> (present != null) ? CompletableFuture.completedFuture(present)
						: turn().thenCompose((turn) -> take(turn, quiet ? version : -1)))
				.whenComplete((value, failure) -> {
					this.open--;
					this.world.answered++;
					if (value != null && Long.parseLong(text(value)) < atLeast && !isKeptBriefly(value, calledAt)) {
						fail("a call got version " + text(value) + " after the eviction of version " + atLeast);
					}
				});
		}

		/** The second begins when the value has reached the node. */
		private boolean isKeptBriefly(byte[] value, long calledAt) {
			Long ended = this.world.slowLoadEnds.get(Long.parseLong(text(value)));
			return ended != null && calledAt - ended < SLOWEST_POLLS.plusSeconds(1).toNanos();
		}

		/** Waits as a caller does. One in five is in a transaction. */
		private CompletableFuture<Turn> turn() {
			Duration maxWait = this.time.chance(0.2) ? Duration.ofMillis(100) : DEADLINE;
			CompletableFuture<Turn> turn = this.loads.requestTurn(NAME, maxWait);
			this.time.after(maxWait.plus(SLOWEST_POLLS).toNanos(), () -> {
				if (!turn.isDone()) {
					fail("a call that may wait for " + maxWait + " still waits");
				}
			});
			return turn;
		}

		/**
		 * @param called the version at the call, if no eviction was under way then
		 */
		private CompletableFuture<byte[]> take(Turn turn, long called) {
			if (turn instanceof Turn.Loaded loaded) {
				return CompletableFuture.completedFuture(loaded.value());
			}
			Lease lease = ((Turn.Load) turn).lease();
			byte[] value = Long.toString(this.world.version).getBytes(StandardCharsets.UTF_8);
			if (lease == null) {
				return load(null, value, () -> {
				});
			}
			Run run = new Run(this, ++this.world.loads, lease.ownerAfter(Lease.Claim.ACQUIRED));
			this.time.note("load " + run.number(), "reads " + text(value));
			// only an eviction or the deadline lets loads with a lease overlap
			if (called == this.world.version && !this.dead && !this.world.joined.contains(run.owner())) {
				this.world.running.removeIf((other) -> this.world.joined.contains(other.owner()));
				if (!this.world.running.isEmpty()) {
					fail("load " + run.number() + " began during load " + this.world.running.get(0).number());
				}
				this.world.running.add(run);
			}
			return load(lease, value, () -> this.world.running.remove(run));
		}

		private CompletableFuture<byte[]> load(Lease lease, byte[] value, Runnable onEnd) {
			Duration duration = Duration.ofNanos(this.time.between(0, this.time.chance(0.8) ? 10 * MS : 15_000 * MS));
			CompletableFuture<Boolean> loaded = new CompletableFuture<>();
			this.time.after(duration.toNanos(), () -> loaded.complete(this.time.chance(0.9)));
			return loaded.thenCompose((succeeded) -> {
				onEnd.run();
				if (!succeeded) {
					return (lease != null) ? lease.release().thenApply((released) -> null)
							: CompletableFuture.completedFuture(null);
				}
				if (duration.compareTo(Duration.ofSeconds(2)) > 0) {
					this.world.slowLoadEnds.put(Long.parseLong(text(value)), this.time.now());
				}
				return this.loads.store(NAME, lease, value, new Loads.Expiry(TTL, false), duration)
					.thenApply((stored) -> value);
			});
		}

		@Override
		public void close() {
		}

	}

	private record Run(Instance instance, int number, String owner) {
	}

	/** What can be wrong. */
	enum Plant {

		NONE, LEASE_IS_SHARED, LEASE_LOOKS_OLD, LEASE_NEVER_EXPIRES, END_LEAVES_NO_TRACE, NO_WAIT_FOR_THE_STORE

	}

}
