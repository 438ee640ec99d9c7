package dev.sm.internal.cache.migration;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;

import dev.sm.cache.MigrationMode;
import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumAlgorithms;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.GatedStore;
import dev.sm.internal.cache.History;
import dev.sm.internal.cache.History.Kind;
import dev.sm.internal.cache.NodeFaults;
import dev.sm.internal.cache.NodeFaults.Fault;
import dev.sm.internal.cache.NodeSettingsBuilder;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.SimulatedCoordination;
import dev.sm.internal.cache.SimulatedNode;
import dev.sm.internal.cache.SimulatedTime;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.ContinuumFactory;
import dev.sm.internal.cache.command.PlainCodec;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.internal.cache.pool.CommandDispatcher;
import dev.sm.internal.cache.pool.InFlightRequest;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.cache.topology.MigratingRequest;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.KeyspacePage;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.ScanPage;

import static dev.sm.internal.storage.TestCommands.putOf;

/**
 * A simulated world of one pool: nodes, a store, and instances with the machines and the
 * operations of production, which are paused, killed and cut off while migrations begin,
 * turn round and end.
 */
final class MigrationWorld {

	private static final PoolNames NAMES = PoolNames.of("/sm", "p");

	/** The same few places come again and again in many worlds. */
	private static final Map<Layout, Continuum> CONTINUA = new ConcurrentHashMap<>();

	/** What pools come from and go to, two of them with hash tags and two without. */
	private static final List<String> ALGORITHMS = List.of("weighted", "spymemcached-ketama", "jump", "modulo");

	private static final int KEYS = 24;

	private static final int NODES = 4;

	private static final long MS = 1_000_000;

	private static final long TTL = 2_000 * MS;

	private final SimulatedTime time;

	private final SimulatedCoordination store;

	private final NodeFaults faults;

	private final List<SimulatedNode> nodes = new ArrayList<>();

	private final List<Instance> instances = new ArrayList<>();

	private final History history = new History();

	private final PoolSettings settings;

	private final boolean hard;

	private final boolean scripted;

	private final boolean forgetful;

	private final boolean quiet;

	/** Where the pool must end, after an abort. */
	private Layout abortedTo;

	/** What went wrong apart from the answers, such as an abort that has not led back. */
	private final List<String> complaints = new ArrayList<>();

	private int aborts;

	private final List<List<Entry>> backups = new ArrayList<>(List.of(List.of()));

	/** Whether migrations change the algorithm too. */
	private final boolean changing;

	private final ContinuumFactory factory;

	private long lastValue = 1000;

	private int lastInstance;

	private boolean faulty = true;

	private int migrations;

	MigrationWorld(long seed, Fault fault, Sort sort, boolean traced) {
		this.hard = sort == Sort.SLEEPY;
		this.scripted = sort == Sort.SCRIPTED;
		this.forgetful = sort == Sort.FORGETFUL;
		this.quiet = sort == Sort.QUIET;
		this.changing = fault == Fault.NONE && seed % 5 == 3;
		this.time = new SimulatedTime(seed, traced);
		if (this.quiet) {
			this.time.calmDown();
		}
		this.store = new SimulatedCoordination(this.time);
		this.faults = new NodeFaults(fault, this.time, this::raised);
		PoolSettingsBuilder builder = PoolSettingsBuilder.named("p").timeout(Duration.ofSeconds(2));
		MemoryNodeFactory memory = new MemoryNodeFactory(() -> this.time.now() / MS);
		for (int i = 1; i <= NODES; i++) {
			builder.node(NodeSettingsBuilder.of("n" + i, "memory:", 100).index(i));
			this.nodes.add(new SimulatedNode("n" + i, this.time,
					memory.create(new NodeConfig("n" + i, "memory:", null, null, Duration.ofSeconds(1), null)),
					this.faults));
		}
		this.settings = builder.build();
		this.factory = new ContinuumFactory(new ContinuumAlgorithms(List.of()));
		Layout first = new Layout(weights());
		this.store.commit(Transaction.builder()
			.put(NAMES.phase(), PhaseDocument.format(Phase.stable(Phase.FIRST_ID, first)))
			.build());
		this.nodes.forEach((node) -> node.now(new MigrationCommand.RaiseRecord("p",
				NodeRecords.of(this.settings, node.toString(), Phase.stable(Phase.FIRST_ID, first)))));
		for (int i = 0; i < 3; i++) {
			startInstance();
		}
		fill();
		this.time.after(20 * MS, this::act);
	}

	/** Puts values where they belong, and some where they do not. */
	private void fill() {
		Topology topology = this.instances.get(0).pool.topology();
		for (int i = 0; i < KEYS; i++) {
			byte[] key = key(i).getBytes(StandardCharsets.UTF_8);
			int owner = topology.owner(key).position();
			if (i % 3 != 0) {
				this.nodes.get(owner).now(putOf(key, bytes(i)));
				this.history.initially(key(i), i);
			}
			for (int other = 0; other < NODES; other++) {
				if (other != owner && this.time.chance(0.2)) {
					this.nodes.get(other).now(putOf(key, bytes(900 + i)));
				}
			}
		}
	}

	private Map<String, Integer> weights() {
		Map<String, Integer> weights = new LinkedHashMap<>();
		for (int i = 1; i <= NODES; i++) {
			weights.put("n" + i, this.time.chance(0.35) ? 0 : 50 + 50 * this.time.below(2));
		}
		if (Phase.nodesWithKeys(weights).isEmpty()) {
			weights.put("n1", 100);
		}
		return weights;
	}

	private Layout target(Layout source) {
		if (!this.changing) {
			return source.withWeights(weights());
		}
		String algorithm = ALGORITHMS.get(this.time.below(ALGORITHMS.size()));
		return Layout.of(this.settings.withContinuum(algorithm, null, null), weights());
	}

	private Continuum continuum(Layout places) {
		return CONTINUA.computeIfAbsent(places, (asked) -> this.factory.continuum(this.settings, asked));
	}

	private Instance startInstance() {
		Instance instance = new Instance("i" + ++this.lastInstance);
		this.instances.add(instance);
		instance.start();
		return instance;
	}

	/** Lets the world go on, with faults and without, and then comes to rest. */
	String run(long millis) {
		this.time.runUntil(this.time.now() + millis * MS);
		this.faulty = false;
		this.store.away(false);
		this.time.runUntil(this.instances.stream().mapToLong((instance) -> instance.pausedUntil).max().orElse(0));
		this.time.runUntil(this.time.now() + (this.forgetful ? 3 * TTL : 0));
		for (int i = 0; i < 100 && (phase().step() != MigrationPhase.STABLE || phase().sweep()); i++) {
			finish();
			this.time.runUntil(this.time.now() + 1_000 * MS);
		}
		this.time.runUntil(this.time.now() + 3_000 * MS);
		if (phase().step() != MigrationPhase.STABLE || phase().sweep()) {
			return "the migration does not come to an end: " + phase();
		}
		this.instances.stream().filter((instance) -> !instance.dead).forEach((instance) -> {
			for (int i = 0; i < KEYS; i++) {
				instance.operate(key(i), Kind.GET, 0, 0);
			}
		});
		this.time.runUntil(this.time.now() + 3_000 * MS);
		checkAbort(phase());
		String violation = this.complaints.isEmpty() ? this.history.violation() : this.complaints.get(0);
		// that leftovers must be removed is only in the store
		return (violation != null || this.forgetful) ? violation : leftovers();
	}

	private String leftovers() {
		Topology topology = this.instances.get(this.instances.size() - 1).pool.topology();
		for (SimulatedNode node : this.nodes) {
			KeyspacePage page = node.now(new MigrationCommand.ScanKeys("p", ScanPage.START, new byte[0], 1000));
			boolean holds = topology.weights().getOrDefault(node.toString(), 0) > 0;
			if (holds && !page.staged().isEmpty()) {
				return "node " + node + " keeps copies " + page.staged();
			}
		}
		return null;
	}

	private void finish() {
		Phase phase = phase();
		CopyProgress progress = progress();
		boolean clean = progress.migrationId() == phase.migrationId() && progress.clean();
		if (phase.step() == MigrationPhase.RUN && (!phase.copying() || clean)) {
			change(phase.at(MigrationPhase.CLOSED));
		}
	}

	private void raised(NodeRecord record) {
		if (record.stage() == NodeRecord.Stage.CLOSED) {
			closed();
			if (this.faults.is(Fault.NO_CLOSED)) {
				crowd();
			}
		}
		if (this.hard && record.stage() == NodeRecord.Stage.RUN && this.time.chance(0.3)) {
			this.instances.stream()
				.filter((instance) -> instance.copying)
				.forEach((instance) -> this.time.after(this.time.between(MS, 20 * MS), instance::wakeUp));
		}
	}

	/**
	 * A place was closed: what is left there is a miss, which only a passive mode may
	 * leave.
	 */
	private void closed() {
		if (!phase().copying() && (phase().mode() == MigrationMode.PASSIVE || !this.forgetful)) {
			this.history.closed(this.time.now());
		}
		if (this.hard && this.faulty && this.time.chance(0.35)) {
			controller().ifPresent((instance) -> instance.pause(this.time.between(50 * MS, 2 * TTL)));
		}
	}

	/** Many operations fall into the moments in which instances switch. */
	private void crowd() {
		for (int i = 0; i < 60; i++) {
			Instance instance = this.instances.get(this.time.below(this.instances.size()));
			this.time.after(this.time.between(MS, 12 * MS), () -> instance.gated(instance::operate));
		}
	}

	private Optional<Instance> controller() {
		Entry entry = this.store.get(NAMES.controller());
		String name = (entry != null) ? entry.value() : "";
		return this.instances.stream().filter((instance) -> !instance.dead && name.contains(instance.name())).findAny();
	}

	private Phase phase() {
		Entry entry = this.store.get(NAMES.phase());
		return (entry != null) ? PhaseDocument.parse(entry.value()) : recorded();
	}

	/** The latest phase that the nodes know. */
	private Phase recorded() {
		return NodeRecords.phase(this.nodes.stream()
			.map((node) -> node.now(new MigrationCommand.ReadRecord("p")).orElseThrow())
			.max(NodeRecord::compareTo)
			.orElseThrow());
	}

	private boolean storeIsBehind() {
		return this.store.get(NAMES.phase()) == null || phase().isBehind(recorded());
	}

	private void forget() {
		if (this.time.chance(0.05)) {
			this.backups.add(this.store.backup());
		}
		if (this.time.chance(0.01)) {
			this.time.note("store", "loses its data");
			this.store.restore(this.backups.get(this.time.chance(0.5) ? 0 : this.time.below(this.backups.size())));
			this.instances.forEach((instance) -> this.time.after(this.time.between(MS, TTL / 3), instance::rejoin));
			if (this.time.chance(0.3)) {
				this.instances.stream().filter((instance) -> this.time.chance(0.7)).forEach(Instance::die);
				startInstance();
			}
		}
	}

	private CopyProgress progress() {
		Entry entry = this.store.get(NAMES.progress());
		return (entry != null) ? CopyProgress.parse(entry.value()) : CopyProgress.none(0);
	}

	private void change(Phase next) {
		if (this.forgetful && storeIsBehind()) {
			return;
		}
		this.time.note("operator", next.step() + " " + next.migrationId());
		this.store.commit(Transaction.builder().put(NAMES.phase(), PhaseDocument.format(next)).build());
	}

	private void act() {
		if (!this.faulty) {
			return;
		}
		migrate();
		if (!this.quiet) {
			disturb();
		}
		if (this.forgetful) {
			forget();
		}
		for (Instance instance : List.copyOf(this.instances)) {
			if (!instance.dead && this.time.chance(0.7)) {
				instance.operate();
			}
			if (!instance.dead && !instance.paused() && this.time.chance(0.1)) {
				instance.moveOnDemand();
			}
		}
		this.time.after(this.time.between(2 * MS, 60 * MS), this::act);
	}

	private void migrate() {
		Phase phase = phase();
		checkAbort(phase);
		if (this.quiet && phase.step() != MigrationPhase.STABLE) {
			if (this.time.chance((phase.step() == MigrationPhase.RUN || phase.aborting()) ? 0.5 : 0.03)) {
				abortLikeAnOperator();
			}
			return;
		}
		switch (phase.step()) {
			case STABLE -> {
				if (this.time.chance(0.2) && this.migrations < (this.quiet ? 20 : 4)) {
					Layout source = this.changing ? Layout.of(phase.to().apply(this.settings), phase.to().weights())
							: phase.to();
					Layout target = target(source);
					if (!target.equals(source)) {
						this.migrations++;
						// only a passive migration leaves values in closed places
						MigrationMode mode = (this.time.chance(0.75) && !this.faults.is(Fault.NO_CLOSED))
								? MigrationMode.ACTIVE : MigrationMode.PASSIVE;
						change(phase.begin(source, target, mode, this.time.chance(0.3), 1));
					}
				}
			}
			case PURGE, AWARE -> {
				if (this.time.chance(0.03)) {
					change(phase.cancel());
				}
			}
			case RUN -> {
				boolean asleep = this.hard && this.instances.stream().anyMatch((instance) -> instance.copying);
				if (this.time.chance(asleep ? 0.15 : (this.hard ? 0.01 : 0.04))) {
					change(phase.reverse());
				}
				else if (this.time.chance(phase.copying() ? 0.3 : (this.hard ? 0.1 : 0.05))) {
					finish();
				}
			}
			case SETTLE -> {
				if (this.time.chance(0.05)) {
					change(phase.reverse());
				}
			}
			case CLOSED -> {
				boolean may = phase.copying() || this.faults.is(Fault.ABORT_AFTER_CLOSED);
				if (may && this.time.chance(0.1)) {
					change(phase.reverse());
				}
			}
			default -> {
			}
		}
	}

	/** Reads the phase, and writes the result a little later, as a request does. */
	private void abortLikeAnOperator() {
		Entry entry = this.store.get(NAMES.phase());
		Phase phase = PhaseDocument.parse(entry.value());
		boolean tooLate = phase.step() == MigrationPhase.NEW || phase.step() == MigrationPhase.CLOSED;
		if (tooLate && this.abortedTo == null) {
			return;
		}
		this.aborts++;
		Phase next = phase.abort("p");
		if (next != null) {
			this.time.after(this.time.between(MS, 80 * MS), () -> {
				if (this.store.get(NAMES.phase()).revision() == entry.revision()) {
					this.abortedTo = (this.abortedTo != null) ? this.abortedTo : phase.from();
					change(next);
				}
			});
		}
	}

	private void checkAbort(Phase phase) {
		if (this.abortedTo != null && !this.abortedTo.equals(phase.to())) {
			this.complaints.add("an aborted migration leads to " + phase.to() + " instead of " + this.abortedTo);
		}
		if (phase.step() == MigrationPhase.STABLE) {
			this.abortedTo = null;
		}
	}

	private void disturb() {
		Instance instance = this.instances.get(this.time.below(this.instances.size()));
		if (this.time.chance(0.015) && !instance.dead && !instance.paused()) {
			instance.pause(this.time.between(10 * MS, 4 * TTL));
		}
		if (this.time.chance(0.006) && !instance.dead) {
			instance.die();
			this.time.after(this.time.between(100 * MS, TTL), this::startInstance);
		}
		if (this.time.chance(0.03)) {
			this.nodes.get(this.time.below(NODES)).breakConnection(instance.name());
		}
		if (this.time.chance(0.01) && !this.store.isAway()) {
			this.store.away(true);
			this.time.after(this.time.between(50 * MS, 1_000 * MS), () -> this.store.away(false));
		}
	}

	List<String> trace() {
		return this.time.trace();
	}

	int answered() {
		return this.history.answered();
	}

	int aborts() {
		return this.aborts;
	}

	int undecided() {
		return this.history.undecided();
	}

	long migrationNumber() {
		return phase().migrationId();
	}

	/** Where the algorithm changes, some know the hash tag and others do not. */
	private String key(int i) {
		return this.changing ? "k{" + i % 8 + "}" + i : "k" + i;
	}

	private static byte[] bytes(long number) {
		return Long.toString(number).getBytes(StandardCharsets.UTF_8);
	}

	/** What is particular to a world. */
	enum Sort {

		PLAIN,

		/**
		 * Instances sleep in the middle of what they do too: between the answer to one
		 * step and the next one, above all where that may hurt.
		 */
		SLEEPY,

		/** No connection is ever ended; all commands carry the migration's number. */
		SCRIPTED,

		/** The store comes back empty or from a backup, at times with a new instance. */
		FORGETFUL,

		/**
		 * Nothing fails, so neither may an operation. Operators abort each migration
		 * again and again, and a scan of a node takes longer than the timeout.
		 */
		QUIET

	}

	/** A running application. */
	private final class Instance {

		private final String id;

		private final MigrationWorld world = MigrationWorld.this;

		private final List<PoolNode> poolNodes = new ArrayList<>();

		private Pool pool;

		private MigrationParticipant member;

		private String session;

		private boolean dead;

		private long pausedUntil;

		private final List<Runnable> asleep = new ArrayList<>();

		/** Whether it sleeps while a copy of its is staged. */
		private boolean copying;

		private long lastSoon;

		private Instance(String id) {
			this.id = id;
		}

		private String name() {
			return NAMES.connections() + this.id + ":x";
		}

		private void start() {
			if (this.world.forgetful && storeIsBehind()) {
				this.world.store
					.commit(Transaction.builder().put(NAMES.phase(), PhaseDocument.format(recorded())).build());
			}
			Entry entry = this.world.store.get(NAMES.phase());
			Phase phase = PhaseDocument.parse(entry.value());
			for (int i = 0; i < NODES; i++) {
				this.poolNodes.add(new PoolNode(this.world.settings.nodes().get(i), i,
						this.world.nodes.get(i).client(new Guard(), this::receive), TestPools.permissiveBulkhead(),
						List.of()));
			}
			CoordinationStore client = new GatedStore(this.world.store.client(() -> !this.dead), this::gated);
			TopologyHistory topologies = new TopologyHistory(topology(phase.view()), this.world.scripted) {

				@Override
				public synchronized boolean drained() {
					return Instance.this.world.faults.is(Fault.CONFIRM_IN_FLIGHT) || super.drained();
				}

			};
			long timeout = this.world.faults.is(Fault.NO_BARRIER) ? 0 : 6_000 * MS;
			MigrationContext parts = new MigrationContext("p", name(), NAMES, name(), client, topologies,
					this::topology, new ConfiguredNodes(this.world.settings, this.poolNodes), timeout, TTL / 2,
					() -> CompletableFuture.completedFuture(true));
			MigrationSupport support = new MigrationSupport("p",
					new KeyMover(this.id, this.world.settings.timeout(), this::later),
					new KeyspaceScan("p", new byte[0], 8, this.world.quiet ? 2_500 * MS : 0, this::later), null,
					(Executor) this::soon, this::later, this.world.time::now);
			this.member = new MigrationParticipant(parts, support, phase, entry.revision(), CacheListener.NONE);
			PoolTimer deadlines = new PoolTimer(this.world.time::now);
			CommandDispatcher dispatcher = new CommandDispatcher(this.world.settings, deadlines, CacheListener.NONE,
					new MigratingRequest.Context("p", topologies, this.member, this::later, this.world.time::now),
					null);
			this.pool = new Pool(parts.nodes(), topologies, new KeyEncoder("", NestedPools.NONE), new PlainCodec(),
					dispatcher, Runnable::run, null);
			this.member.start();
			if (this.world.quiet) {
				this.poolNodes.forEach(PoolNode::warmUp);
			}
			beginSession();
			beat();
		}

		private Topology topology(Phase.View view) {
			return new Topology(view.migrationId(), this.world.continuum(view.from()),
					view.isMigrating() ? this.world.continuum(view.to()) : null, this.poolNodes, view.from().weights(),
					view.to().weights());
		}

		private void beginSession() {
			this.session = this.world.store.open();
			String begun = this.session;
			soon(() -> this.member.began(begun));
		}

		/** Renews the session while it can; the store ends one that is not renewed. */
		private void beat() {
			String renewed = this.session;
			this.world.time.after(TTL, () -> {
				if (this.dead) {
					closeSession();
					return;
				}
				boolean known = renewed != null && !renewed.isEmpty() && renewed.equals(this.session);
				if (known && paused()) {
					closeSession();
					soon(() -> {
						this.member.ended();
						beginSession();
					});
				}
				beat();
			});
		}

		private void rejoin() {
			gated(() -> {
				closeSession();
				this.member.ended();
				beginSession();
			});
		}

		private void closeSession() {
			if (!this.session.isEmpty()) {
				this.world.store.close(this.session);
			}
			this.session = "";
		}

		private boolean paused() {
			return this.world.time.now() < this.pausedUntil;
		}

		private void pause(long nanos) {
			this.world.time.note(this.id, "paused for " + nanos / MS + "ms");
			this.pausedUntil = Math.max(this.pausedUntil, this.world.time.now() + nanos);
			if (this.world.hard) {
				this.world.time.after(nanos, () -> {
					if (!paused()) {
						wakeUp();
					}
				});
			}
		}

		private void wakeUp() {
			this.pausedUntil = this.world.time.now();
			this.copying = false;
			List<Runnable> tasks = List.copyOf(this.asleep);
			this.asleep.clear();
			tasks.forEach(this::gated);
		}

		private void die() {
			this.world.time.note(this.id, "dies");
			this.dead = true;
		}

		/** Runs a task unless the instance is dead, and not while it is paused. */
		private void gated(Runnable task) {
			if (this.dead) {
				return;
			}
			if (paused() && this.world.hard) {
				this.asleep.add(task);
			}
			else if (paused()) {
				this.world.time.after(this.pausedUntil - this.world.time.now(), () -> gated(task));
			}
			else {
				task.run();
			}
		}

		/** Sleeps at times before it goes on with a copy that is staged. */
		private void receive(NodeCommand<?> command, Runnable answer) {
			if (command instanceof MigrationCommand.Stage && this.world.faults.is(Fault.MARK_COMPARES_VALUE_ONLY)
					&& this.world.faulty && this.world.time.chance(0.5)) {
				// a TTL rarely changes between a copy and its mark by chance
				for (int i = 0; i < KEYS; i++) {
					operate(key(i), Kind.EXPIRE, 0, this.world.time.between(500, 9_000) * MS);
				}
				later(5 * MS, answer);
				return;
			}
			if (!this.world.hard) {
				answer.run();
				return;
			}
			if (command instanceof MigrationCommand.Stage && this.world.faulty && !paused()
					&& this.world.time.chance(0.05)) {
				pause(this.world.time.between(10 * MS, 3 * TTL));
				this.copying = true;
			}
			gated(answer);
		}

		private void soon(Runnable task) {
			this.lastSoon = Math.max(this.lastSoon, this.world.time.now() + this.world.time.between(1, 100_000));
			this.world.time.after(this.lastSoon - this.world.time.now(), () -> gated(task));
		}

		private void later(long nanos, Runnable task) {
			this.world.time.after(nanos, () -> gated(task));
		}

		private void operate() {
			if (paused()) {
				return;
			}
			String key = key(this.world.time.below(KEYS));
			Kind kind = Kind.values()[this.world.time.below(Kind.values().length)];
			long ttl = (kind == Kind.EXPIRE || (kind == Kind.SET && this.world.time.chance(0.3)))
					? this.world.time.between(20 * MS, 3_000 * MS) / MS * MS : 0;
			operate(key, kind, (kind == Kind.INCREMENT) ? 1 : (this.world.lastValue += 100), ttl);
		}

		/** A raw command first moves its key. Memory nodes then reject the command. */
		private void moveOnDemand() {
			byte[] key = key(this.world.time.below(KEYS)).getBytes(StandardCharsets.UTF_8);
			var raw = new NodeCommand.Resp(List.of(List.of(key)), false, List.of(key), false);
			InFlightRequest<?> sent = this.pool.dispatcher()
				.send(this.pool.requests().request(PoolOperation.GET, key, (stored) -> raw));
			sent.future().whenComplete((answer, failure) -> sent.end());
		}

		private void operate(String key, Kind kind, long argument, long ttl) {
			History.Operation operation = this.world.history.begin(this.id, key, kind, argument, ttl,
					this.world.time.now());
			this.world.time.note(this.id,
					"begins " + operation + " of " + key + " at " + this.member.known().phase().step());
			RequestFactory requests = this.pool.requests();
			Duration time = Duration.ofMillis(ttl / MS);
			String value = String.valueOf(argument);
			switch (kind) {
				case GET -> send(operation, requests.<String>get(key, String.class),
						(found) -> (found != null) ? Long.parseLong(found) : -1);
				case SET -> send(operation, (ttl > 0) ? requests.set(key, value, time) : requests.set(key, value),
						(done) -> 0L);
				case SET_IF_ABSENT -> send(operation, requests.setIfAbsent(key, value, null), (done) -> done ? 1L : 0L);
				case DELETE -> send(operation, requests.delete(key), (done) -> done ? 1L : 0L);
				case INCREMENT -> send(operation, requests.increment(key, argument), (sum) -> sum);
				case EXPIRE -> send(operation, requests.expire(key, time), (done) -> done ? 1L : 0L);
			}
		}

		/** At times a thread is slow between looking where a key is and asking there. */
		private <R, T> void send(History.Operation operation, SingleKeyRequest<R, T> request,
				Function<T, Long> result) {
			Topology topology = this.pool.topologies().current();
			if (!topology.isMigrating() && this.world.time.mishap(0.06)) {
				Topology begun = this.pool.topologies().acquire();
				PoolNode node = request.node(begun);
				if (!this.pool.topologies().needsMigrationCheck(begun, request.routingKey(), node)) {
					later(this.world.time.between(MS, 1_500 * MS), () -> answer(operation, request, result,
							new InFlightRequest<>(node, node.send(request.command(), null), begun.inFlight())));
					return;
				}
				begun.inFlight().end();
			}
			answer(operation, request, result, this.pool.dispatcher().send(request));
		}

		private <R, T> void answer(History.Operation operation, SingleKeyRequest<R, T> request,
				Function<T, Long> result, InFlightRequest<R> sent) {
			sent.future().whenComplete((answer, failure) -> {
				sent.end();
				gated(() -> {
					if (failure == null) {
						this.world.history.answer(operation, result.apply(request.converter().apply(answer)),
								this.world.time.now());
					}
					else if (this.world.quiet) {
						this.world.complaints.add(operation + " has failed: " + failure);
					}
					this.world.time.note(this.id,
							(failure != null) ? "no answer: " + operation + " " + failure : operation);
				});
			});
		}

		private final class Guard implements ConnectionGuard {

			@Override
			public String pool() {
				return "p";
			}

			@Override
			public String connectionName() {
				return name();
			}

			@Override
			public CompletionStage<Void> admit(Optional<NodeRecord> record) {
				CompletableFuture<Void> admitted = new CompletableFuture<>();
				gated(() -> Instance.this.member.admit(record).whenComplete((done, failure) -> {
					if (failure != null) {
						admitted.completeExceptionally(failure);
					}
					else {
						admitted.complete(null);
					}
				}));
				return admitted;
			}

		}

	}

}
