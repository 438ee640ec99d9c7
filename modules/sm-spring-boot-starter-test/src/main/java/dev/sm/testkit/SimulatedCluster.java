package dev.sm.testkit;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.ownership.view.ServiceAction.Invoke;
import dev.sm.internal.simulation.SimulatedNetwork;
import dev.sm.internal.simulation.SimulatedSite;
import dev.sm.internal.simulation.SimulatedStore;
import dev.sm.internal.simulation.SimulationTimeline;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.internal.state.table.InMemoryStateTable;
import dev.sm.internal.state.table.StateTable;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardState;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/**
 * Several instances of your application, called <em>participants</em>, inside one test.
 * They run sm's real logic and your beans, while the coordination store and the time are
 * simulated. Nothing happens until the test lets time pass, and the same seed gives the
 * same run. After every step, the cluster checks that no shard has two owners. Use it
 * from one thread.
 */
public final class SimulatedCluster implements AutoCloseable {

	/** Comes with the application's starter, on which the test kit does not depend. */
	private static final String AUTO_CONFIGURATION = "dev.sm.autoconfigure.SmAutoConfiguration";

	private static final String PREFIX = "/sm";

	private static final Duration STEP = Duration.ofMillis(100);

	private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(30);

	private static final int QUIET_STEPS = 10;

	private static final Duration SETTLE_TIMEOUT = Duration.ofMinutes(5);

	/**
	 * How long {@link #settle()} waits for a failing shard: more than its longest pause.
	 */
	private static final Duration RETRY_TIME = Duration.ofSeconds(11);

	private static final String START = "Set 'participants' of @SmTest, or call cluster.start(\"p1\")";

	private final SimulationTimeline time;

	private final SimulatedSite site;

	private final VirtualClock clock;

	private final ClusterBuilder builder;

	/** In a database or pool that outlives the cluster, no other test fences it off. */
	private final String fenceSuffix = "-" + UUID.randomUUID().toString().substring(0, 8);

	/** The shards that were added before the services were known. */
	private final List<ShardSpec> early = new ArrayList<>();

	private final List<SimulatedParticipant> all = new ArrayList<>();

	private final List<String> history = new ArrayList<>();

	private final Map<String, Integer> lives = new HashMap<>();

	private final SimulatedCalls calls = new SimulatedCalls(this, PREFIX);

	/** The thread that has let time pass last, or else that which made the cluster. */
	private volatile Thread driver = Thread.currentThread();

	private SimulatedServices services;

	private ShardingRuntime wishes;

	/** Whose {@code @ShardIds} method the running refresh calls. */
	private SimulatedParticipant refreshing;

	private boolean closed;

	private AnnotationConfigApplicationContext cache;

	private boolean checkDue;

	private final Set<String> usedTables = new HashSet<>();

	private final StateTable memoryStateTable = new InMemoryStateTable();

	private final Queue<Runnable> notices = new ConcurrentLinkedQueue<>();

	private final List<Failure> failures = new ArrayList<>();

	private int reported;

	private boolean failuresAllowed;

	SimulatedCluster(ClusterBuilder builder) {
		this.time = new SimulationTimeline(builder.seed, false);
		SimulatedNetwork network = new SimulatedNetwork(this.time);
		network.makeReliable();
		SimulatedStore store = new SimulatedStore(this.time, 1);
		this.site = new SimulatedSite(this.time, store, network);
		this.clock = new VirtualClock(this.time);
		this.builder = builder;
		if (builder.classes.isEmpty()) {
			define(new DefaultListableBeanFactory(), builder.service);
		}
	}

	/** Takes the services from the beans of the first participant. */
	void define(ConfigurableListableBeanFactory beans, String configured) {
		if (this.services != null) {
			return;
		}
		this.services = SimulatedServices.of(beans, configured, this.builder.shards);
		this.wishes = new ShardingRuntime(new SimulatedCoordination(this.site.store()),
				TestSettings.participant(PREFIX, "person"), parentServices().map(this::settings).toList(),
				Runnable::run);
		this.wishes.addService(settings(this.services.singleJobs()), this.services.own());
		for (String service : this.services.named()) {
			NamedShards shards = new NamedShards(service);
			this.wishes.register(service, shards);
			this.time.after(STEP.toNanos(), shards::refresh);
		}
		this.early.forEach(this::add);
	}

	/** All but that of single jobs, which is drained with the application's. */
	private Stream<String> parentServices() {
		return services().counts().keySet().stream().filter((service) -> !service.equals(services().singleJobs()));
	}

	private Set<String> runningServices() {
		return this.all.isEmpty() ? Set.of() : this.all.get(0).services();
	}

	/**
	 * Returns a builder, for a test without {@link SmTest}.
	 * @return a builder, with 8 fixed shards
	 */
	public static ClusterBuilder builder() {
		return new ClusterBuilder();
	}

	/**
	 * Starts a participant. An earlier one with the same id must have ended. If that one
	 * was killed, the new one waits until the store has noticed, as in production.
	 * @param id its id
	 * @return the participant, which registers when time goes on
	 */
	public SimulatedParticipant start(String id) {
		return start(id, "", 1);
	}

	/**
	 * Starts a participant that differs from others.
	 * @param id its id
	 * @param zone where it runs, or {@code ""}
	 * @param weight its share relative to others
	 * @param tags what it has, for shards that require it
	 * @return the participant, which registers when time goes on
	 */
	public SimulatedParticipant start(String id, String zone, double weight, String... tags) {
		Assert.state(!this.closed, "The cluster is closed");
		Assert.isTrue(weight >= 0, () -> "The weight must be 0 or more (was " + weight + ")");
		Assert.isTrue(id.matches("[^/]+"), () -> "The id must not be empty or have a slash (was '" + id + "')");
		if (this.all.stream().anyMatch((other) -> other.id().equals(id) && other.running())) {
			throw new IllegalArgumentException(
					"participant '" + id + "' runs already. After stop(), call settle() first");
		}
		OwnershipSettings defaults = TestSettings.participant(PREFIX, id);
		OwnershipSettings settings = new OwnershipSettings(PREFIX, this.fenceSuffix, Application.named("shop"), id,
				null, zone, weight, null, Set.of(tags), true, this.builder.sessionTtl, defaults.requestTimeout());
		note(id, "starts");
		ParticipantBeans beans = this.builder.classes.isEmpty() ? null
				: new ParticipantBeans(settings, this, this.builder);
		this.all.add(new SimulatedParticipant(this, settings, id + "." + this.lives.merge(id, 1, Integer::sum), beans,
				(beans != null) ? beans.callbacks() : Map.of(services().own(), this.builder.callbacks.apply(id))));
		return participant(id);
	}

	/**
	 * Lets virtual time pass, and runs all that is due in it.
	 * @param time how much
	 * @throws AssertionError if two participants hold a shard, or a job or handler fails
	 */
	public void advance(Duration time) {
		Assert.state(!this.closed, "The cluster is closed");
		Assert.isTrue(!time.isNegative(), () -> "Time cannot go back: " + time);
		Assert.state(!TransactionSynchronizationManager.isActualTransactionActive(),
				"The test has a transaction open, which all handlers and jobs would join. Remove @Transactional "
						+ "from the test, or add @Transactional(propagation = Propagation.NOT_SUPPORTED)");
		this.driver = Thread.currentThread();
		long untilNanos = this.time.nowNanos() + time.toNanos();
		while (step(untilNanos)) {
			if (this.checkDue) {
				this.checkDue = false;
				runningServices().forEach(this::check);
			}
			reportFailures();
		}
	}

	/** Something may fail here, before the test had a chance to allow that. */
	void settleBeforeTest() {
		this.failuresAllowed = true;
		try {
			settle();
		}
		finally {
			this.failuresAllowed = false;
		}
	}

	/** Lets jobs and handlers fail without failing the test. */
	public void allowFailures() {
		this.failuresAllowed = true;
	}

	/**
	 * Returns the failures of jobs and handlers.
	 * @return one for each attempt, in order
	 */
	public List<Failure> failures() {
		return List.copyOf(this.failures);
	}

	void failed(Failure failure) {
		this.failures.add(failure);
	}

	private void reportFailures() {
		if (!this.failuresAllowed && this.reported < this.failures.size()) {
			Failure first = this.failures.get(this.reported);
			this.reported = this.failures.size();
			throw new AssertionError(
					first.what() + " failed" + ((first.shardId() != null) ? " for shard '" + first.shardId() + "'" : "")
							+ " on '" + first.participant() + "' with " + first.error()
							+ ". If the test expects that, call cluster.allowFailures() first",
					first.error());
		}
	}

	/**
	 * Lets time pass until nothing has changed for a second. By then, every participant
	 * that can join has done so, and every shard that can have an owner has one. A shard
	 * whose add keeps failing has been tried again.
	 * @throws AssertionError if that is not so five minutes after a session's TTL
	 */
	public void settle() {

		long untilNanos = this.time.nowNanos() + SETTLE_TIMEOUT.plus(this.builder.sessionTtl).toNanos();
		long retriedAtNanos = this.time.nowNanos() + RETRY_TIME.toNanos();
		long generation = -1;
		int quiet = 0;
		while (quiet < QUIET_STEPS) {
			advance(STEP);
			List<ServiceDescription> seen = runningServices().stream()
				.map(this::seen)
				.flatMap(Optional::stream)
				.toList();
			long previousGeneration = generation;
			generation = seen.stream().mapToLong(ServiceDescription::generation).sum();
			boolean settled = generation == previousGeneration
					&& this.all.stream().noneMatch(SimulatedParticipant::busy)
					&& seen.stream().allMatch((service) -> isSettled(service, this.time.nowNanos() >= retriedAtNanos));
			quiet = settled ? quiet + 1 : 0;

			if (this.time.nowNanos() > untilNanos) {
				throw new AssertionError("not settled after " + SETTLE_TIMEOUT.toSeconds() + " s"
						+ (this.site.network().isDown() ? ", because the store is away: " : ": ") + this.all + ", "
						+ seen.stream().map(ServiceDescription::shards).toList());
			}
		}
	}

	private Optional<ServiceDescription> seen(String service) {
		ServiceDescription latest = null;
		for (SimulatedParticipant participant : this.all) {
			if (participant.reachable() && participant.services().contains(service)) {
				ServiceDescription known = participant.describe(service);
				latest = (latest == null || known.generation() > latest.generation()) ? known : latest;
			}
		}
		return Optional.ofNullable(latest);
	}

	private boolean isSettled(ServiceDescription seen, boolean retried) {
		Set<String> known = seen.participants().stream().map(ParticipantInfo::id).collect(Collectors.toSet());
		Map<String, Set<String>> held = held(seen.service());
		boolean allKnown = this.all.stream()
			.filter((participant) -> participant.reachable() && participant.services().contains(seen.service()))
			.allMatch((participant) -> known.contains(participant.id()));
		boolean allHeld = seen.shards()
			.stream()
			.filter((shard) -> shard.owner() != null && !(retried && shard.state() == ShardState.FAILING))
			.allMatch((shard) -> shard.state() == ShardState.HELD
					&& held.getOrDefault(shard.owner(), Set.of()).contains(shard.id()));
		return allKnown && allHeld;
	}

	/** A lost shard is never held again, so only an add can make a second holder. */
	void checkAfterStep() {
		this.checkDue = true;
	}

	private void check(String service) {
		Map<String, SimulatedParticipant> holders = new HashMap<>();
		for (SimulatedParticipant participant : this.all) {
			if (participant.running() && participant.services().contains(service)) {
				for (Shard shard : participant.given(service)) {
					SimulatedParticipant other = shard.held() ? holders.put(shard.id(), participant) : null;
					if (other != null) {
						throw new AssertionError("shard " + shard.id() + " is held by " + other + " and by "
								+ participant + "\n" + String.join("\n", this.history));
					}
				}
			}
		}
	}

	/**
	 * Returns a participant by its id.
	 * @param id the id
	 * @return the one that was started last under it
	 */
	public SimulatedParticipant participant(String id) {
		return this.all.stream()
			.filter((participant) -> participant.id().equals(id))
			.reduce((first, second) -> second)
			.orElseThrow(() -> new IllegalArgumentException("participant '" + id + "' was never started"));
	}

	/**
	 * Returns the current owners of the shards.
	 * @return ids of shards by participant, for all that run
	 */
	public Map<String, Set<String>> held() {
		return this.all.isEmpty() ? Map.of() : held(services().tested());
	}

	private Map<String, Set<String>> held(String service) {
		Map<String, Set<String>> held = new TreeMap<>();
		for (SimulatedParticipant participant : this.all) {
			if (participant.running() && participant.services().contains(service)) {
				held.computeIfAbsent(participant.id(), (id) -> new TreeSet<>()).addAll(participant.held(service));
			}
		}
		return held;
	}

	/**
	 * Returns the current owner of a shard.
	 * @param shardId the shard
	 * @return the participant, if one does
	 */
	public Optional<SimulatedParticipant> holderOf(String shardId) {
		return this.all.stream().filter((participant) -> participant.held().contains(shardId)).findFirst();
	}

	/**
	 * Returns the current owner of the shard that a key belongs to.
	 * @param key the key
	 * @return the participant
	 * @throws IllegalStateException if that shard has no owner
	 */
	public SimulatedParticipant ownerOfKey(String key) {
		return this.all.stream()
			.filter((participant) -> participant.running()
					&& participant.bean(ShardRouter.class).forService(participant.serviceOfKeys()).isOwner(key))
			.findFirst()
			.orElseThrow(() -> new IllegalStateException(
					"nobody owns the key '" + key + "'; start a participant, and call settle() first"));
	}

	/**
	 * Explains why a shard has its owner, or none.
	 * @param shardId the shard
	 * @return the reason; {@code ""} if there is nothing to say
	 */
	public String reason(String shardId) {
		return seen(services().tested()).stream()
			.flatMap((seen) -> seen.shards().stream())
			.filter((shard) -> shard.id().equals(shardId))
			.map(ShardInfo::reason)
			.findFirst()
			.orElse("");
	}

	/**
	 * Adds a shard.
	 * @param spec its id and requirements
	 */
	public void add(ShardSpec spec) {
		if (this.services != null) {
			manager().add(spec);
		}
		else {
			this.early.add(spec);
		}
	}

	/**
	 * Removes a shard that was added.
	 * @param shardId the shard
	 */
	public void remove(String shardId) {
		manager().remove(shardId);
	}

	/**
	 * Moves a shard.
	 * @param shardId the shard
	 * @param participantId where it goes
	 */
	public void move(String shardId, String participantId) {
		manager().move(shardId, participantId);
	}

	/**
	 * Moves all shards of a participant to the others, and gives it none until it is
	 * resumed.
	 * @param participantId the participant
	 */
	public void drain(String participantId) {
		parentServices().forEach((service) -> manager(service).drain(participantId));
	}

	/**
	 * Ends a drain.
	 * @param participantId the participant
	 */
	public void resume(String participantId) {
		parentServices().forEach((service) -> manager(service).resume(participantId));
	}

	ShardManager manager() {
		return manager(services().tested());
	}

	void refresh(SimulatedParticipant caller, ShardManager manager) {
		this.refreshing = caller;
		try {
			Assert.state(this.wishes.listShards(manager.service()).getAsBoolean(),
					"A @ShardIds method must not change the shards");
		}
		finally {
			this.refreshing = null;
		}
	}

	ShardManager manager(String service) {
		return this.wishes.manager(service);
	}

	/**
	 * Begins or ends an outage of the coordination store for all participants.
	 * @param away whether it is away
	 */
	public void storeAway(boolean away) {
		note("store", away ? "is away" : "is back");
		this.site.network().setDown(away);
	}

	/**
	 * Returns the clock of the cluster.
	 * @return its clock
	 */
	public VirtualClock clock() {
		return this.clock;
	}

	/**
	 * Returns what was done to the participants so far, and which methods of their
	 * handlers were called.
	 * @return a line each, in order, such as {@code "12.003 p1 ADD 5"}
	 */
	public List<String> history() {
		return List.copyOf(this.history);
	}

	void told(SimulatedParticipant participant, Invoke invoke) {
		String service = invoke.shard().service();
		if (service.equals(services().tested())) {
			note(participant.id(), invoke.call() + " " + invoke.shard().id());
		}
		else if (!service.equals(services().own()) || service.equals(participant.serviceOfKeys())) {
			note(participant.id(), invoke.call() + " " + service + "/" + invoke.shard().id());
		}
	}

	void note(String who, String what) {
		this.history.add(String.format(Locale.ROOT, "%.3f %s %s", this.time.nowNanos() / 1e9, who, what));
	}

	/**
	 * A keyed method sends on a thread of its own, so the notice waits for the test's.
	 */
	void notifyOwner(String shardId, String notice) {
		this.notices.add(() -> this.all.stream()
			.filter((participant) -> participant.held(services().own()).contains(shardId))
			.forEach((owner) -> owner.run(() -> owner.bean(MessageRuntime.class).onNotice(notice))));
	}

	/**
	 * Runs an action on the test's thread when time goes on. Any thread may call this.
	 */
	void beforeNextStep(Runnable action) {
		this.notices.add(action);
	}

	/** Passes the notices on, and returns whether an event was due until a time. */
	private boolean step(long untilNanos) {
		for (Runnable notice = this.notices.poll(); notice != null; notice = this.notices.poll()) {
			notice.run();
		}
		return this.time.step(untilNanos);
	}

	SimulatedCalls calls() {
		return this.calls;
	}

	boolean isDrivenByCurrentThread() {
		return Thread.currentThread() == this.driver;
	}

	/** Returns whether no participant has used a table of the database before. */
	boolean beginUsing(String table) {
		return this.usedTables.add(table);
	}

	/** Returns the table that stands in for a database, which no crash harms. */
	StateTable memoryStateTable() {
		return this.memoryStateTable;
	}

	SimulatedSite site() {
		return this.site;
	}

	SimulatedServices services() {
		Assert.state(this.services != null, "The cluster has no participant yet. " + START);
		return this.services;
	}

	ServiceSettings settings(String service) {
		if (service.equals(services().singleJobs())) {
			return TestSettings.service(service, 0);
		}
		ServiceSettings settings = this.builder.settings(service, services().counts().get(service));
		return services().named().contains(service) ? TestSettings.withNamedShards(settings) : settings;
	}

	/** A pool for all participants, whose values expire by virtual time. */
	ShardedTemplate memoryPool() {
		if (this.cache == null) {
			this.cache = new AnnotationConfigApplicationContext();
			this.cache.setEnvironment(new MockEnvironment().withProperty("sm.coordination.type", "local")
				.withProperty("sm.coordination.prefix", PREFIX + this.fenceSuffix));
			this.cache.registerBean(MemoryNodeFactory.class, () -> new MemoryNodeFactory(this.clock::millis));
			this.cache.register(ClassUtils.resolveClassName(AUTO_CONFIGURATION, null));
			this.cache.refresh();
		}
		return this.cache.getBean(ShardedTemplate.class);
	}

	/**
	 * Closes the participants' application contexts.
	 * @throws AssertionError if a failure was not reported yet, or time has passed and no
	 * participant was ever started
	 */
	@Override
	public void close() {
		this.closed = true;
		this.all.forEach(SimulatedParticipant::close);
		if (this.wishes != null) {
			this.wishes.close();
		}
		if (this.cache != null) {
			this.cache.close();
		}
		reportFailures();
		if (this.all.isEmpty() && this.time.nowNanos() > 0) {
			throw new AssertionError("No job or handler has run, because no participant was started. " + START);
		}
	}

	/**
	 * A failure of a job or handler.
	 *
	 * @param participant where it ran
	 * @param what names the job, or the call of the handler
	 * @param shardId its shard; {@code null} for a {@code @ShardIds} method
	 * @param error what it threw
	 */
	public record Failure(String participant, String what, String shardId, Throwable error) {
	}

	/** Names the shards that the handler of a participant names. */
	private final class NamedShards implements ShardCallback {

		private final String service;

		private SimulatedParticipant asked;

		private long refreshAtNanos;

		private NamedShards(String service) {
			this.service = service;
		}

		/** What the controller does as soon as it is one, and now and then. */
		private void refresh() {
			SimulationTimeline time = SimulatedCluster.this.time;
			String controller = seen(this.service).map(ServiceDescription::controller).orElse(null);
			if (controller != null && participant(controller).connected()
					&& (!participant(controller).equals(this.asked) || time.nowNanos() >= this.refreshAtNanos)) {
				this.asked = participant(controller);
				this.refreshAtNanos = time.nowNanos() + REFRESH_INTERVAL.toNanos();
				try {
					participant(controller).refresh(manager(this.service));
				}
				catch (ShardManagerException ex) {
					note(controller, ex.getMessage());
				}
			}
			time.after(STEP.toNanos(), this::refresh);
		}

		@Override
		public Collection<ShardSpec> shards() throws Exception {
			SimulatedParticipant caller = SimulatedCluster.this.refreshing;
			return (caller != null) ? caller.watch("@ShardIds", null, caller.callback(this.service)::shards) : null;
		}

	}

}
