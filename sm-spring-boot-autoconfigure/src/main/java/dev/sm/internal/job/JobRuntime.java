package dev.sm.internal.job;

import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.Ticker;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.job.machine.Command;
import dev.sm.internal.job.machine.JobKey;
import dev.sm.internal.job.machine.JobStateMachine;
import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.job.JobStatus;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardManagerException.Kind;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;

/** The jobs of one instance, with a driver for each service that has any. Thread-safe. */
public final class JobRuntime implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(ShardScheduled.class);

	private final CoordinationStore store;

	private final OwnershipSettings settings;

	private final Ticker ticker;

	private final Function<String, Optional<ServiceDescription>> descriptions;

	private final boolean enabled;

	private volatile Map<String, JobMethod> methods = Map.of();

	private volatile Map<String, Service> services = Map.of();

	private volatile Clock clock = Clock.system(ZoneId.systemDefault());

	private volatile boolean searched;

	private volatile boolean started;

	/**
	 * Creates a runtime without jobs.
	 * @param descriptions returns what is known of a service, without blocking
	 * @param enabled whether this instance starts scheduled runs
	 */
	public JobRuntime(CoordinationStore store, OwnershipSettings settings, Ticker ticker,
			Function<String, Optional<ServiceDescription>> descriptions, boolean enabled) {
		this.store = store;
		this.settings = settings;
		this.ticker = ticker;
		this.descriptions = descriptions;
		this.enabled = enabled;
	}

	/**
	 * Finds the jobs. Call it once, when the singletons exist.
	 * @param factories the application's bean factory, and then its parents that have no
	 * runtime of their own
	 * @throws InvalidJobException if one cannot work
	 */
	public List<JobMethod> find(List<ConfigurableListableBeanFactory> factories, String defaultService) {
		this.searched = true;
		List<JobMethods> found = factories.stream().map(JobMethods::new).filter(JobMethods::any).toList();
		if (found.isEmpty()) {
			return List.of();
		}
		ConfigurableListableBeanFactory beans = factories.get(0);
		this.clock = beans.getBeanProvider(Clock.class).getIfUnique(Clock::systemDefaultZone);
		ZoneId zone = this.clock.getZone();
		Map<String, JobMethod> methods = new TreeMap<>();
		found.stream().flatMap((each) -> each.create(defaultService, zone, this.enabled).stream()).forEach((method) -> {
			JobMethod other = methods.put(method.name(), method);
			if (other != null) {
				throw new InvalidJobException(method.method(), "has the same name '" + method.name() + "' as '"
						+ ClassUtils.getQualifiedMethodName(other.method()) + "'; give each its own 'name'");
			}
		});
		ObservationRegistry observations = beans.getBeanProvider(ObservationRegistry.class)
			.getIfUnique(() -> ObservationRegistry.NOOP);
		Map<String, Service> services = new TreeMap<>();
		methods.values()
			.stream()
			.collect(Collectors.groupingBy(JobMethod::service))
			.forEach((name, jobs) -> services.put(name, new Service(name, jobs, observations)));
		this.services = services;
		this.methods = methods;
		if (!this.enabled) {
			logSwitchedOff();
		}
		return methods();
	}

	private void logSwitchedOff() {
		logger.info("This instance starts no scheduled run, because 'sm.jobs.enabled' is false");
		List<String> perShard = methods().stream()
			.filter((method) -> !method.job().single())
			.map(JobMethod::name)
			.toList();
		if (!perShard.isEmpty() && this.settings.participates()) {
			logger.warn(
					"No instance runs the jobs {} for the shards that this one owns, because 'sm.jobs.enabled' is "
							+ "false. To leave all shards to other instances, set 'sm.participant.enabled' to false",
					perShard);
		}
	}

	/** Returns the jobs that were found. */
	public List<JobMethod> methods() {
		return List.copyOf(this.methods.values());
	}

	/** Returns the callback for a service with jobs, around that of its handler. */
	public ShardCallback callback(String service, @Nullable ShardCallback handler) {
		Service jobs = Objects.requireNonNull(this.services.get(service));
		return new JobCallback(Objects.requireNonNullElse(handler, ShardCallback.NONE), jobs.driver,
				new Offer(jobs.singleJobs, jobs.switchedOff, Offer.Stage.READY));
	}

	/**
	 * Sets whether the application is still starting, which holds scheduled runs back.
	 */
	public void starting(boolean starting) {
		step((machine) -> machine.starting(starting));
	}

	/**
	 * Takes the sessions whose processes have ended lately. Their long runs cannot go on,
	 * so the next owners need not wait for them. Does not block.
	 */
	public void crashed(Set<String> sessions) {
		this.ticker.later(0, () -> step((machine) -> machine.crashed(sessions)));
	}

	private void step(Consumer<JobStateMachine> event) {
		this.services.values().forEach((service) -> service.driver.step(event));
	}

	/** Begins to follow the progress in the store. */
	public void start() {
		if (!this.started) {
			this.services.values().forEach((service) -> service.driver.start());
		}
		this.started = true;
		step((machine) -> machine.stopping(false));
	}

	/**
	 * Hands off the shards, and gives what is left of a budget to the runs that have
	 * outlasted theirs. Its last tenth is for those that must be interrupted.
	 */
	public void stop(Duration budget, Runnable handOff) {
		long deadline = this.ticker.nanoTime() + budget.toNanos();
		step((machine) -> machine.stopping(true));
		handOff.run();
		CompletableFuture<?> ended = CompletableFuture.allOf(this.services.values()
			.stream()
			.map((service) -> service.driver.awaitOrphans())
			.toArray(CompletableFuture<?>[]::new));
		Futures.await(ended, Duration.ofNanos(deadline - this.ticker.nanoTime()).minus(budget.dividedBy(10)));
		step(JobStateMachine::cutOffOrphans);
		Futures.await(ended, Duration.ofNanos(deadline - this.ticker.nanoTime()));
	}

	/** Returns how many runs have gone on long after their interrupt. */
	public long ignoredInterrupts() {
		return this.services.values().stream().mapToLong((service) -> service.driver.ignoredInterrupts()).sum();
	}

	/** Returns what applications and operators use. */
	public Jobs jobs() {
		return new DefaultJobs();
	}

	private void commandForShard(Command.Kind kind, String job, String shardId) {
		// null would stand for all shards
		Assert.notNull(shardId, "'shardId' must not be null");
		command(kind, job, shardId);
	}

	private void command(Command.Kind kind, String job, @Nullable String shardId) {
		JobMethod method = method(job);
		if (shardId != null) {
			epoch(method, shardId);
		}
		String id = method.job().id();
		JobKey target = (shardId == null || method.job().single()) ? JobKey.allShards(id) : new JobKey(id, shardId);
		JobDriver driver = service(method).driver;
		Command command = new Command(kind, target, wall(), 0);
		Transaction transaction = Transaction.builder().put(command.key(driver.root()), command.encode()).build();
		CommitResult result = blocking(method).await(() -> this.store.commit(transaction));
		driver.step((machine) -> machine.stored(new Command(kind, target, command.issued(), result.revision())));
	}

	private List<JobStatus> statuses(JobMethod method, Map<String, Long> shards) {
		JobDriver driver = service(method).driver;
		if (!driver.awaitLoaded(this.started ? this.settings.requestTimeout() : Duration.ZERO)) {
			throw new ShardManagerException(Kind.UNAVAILABLE,
					"the progress of " + method + " has not been read from the coordination store yet");
		}
		long wall = wall();
		return driver.read((machine) -> {
			List<JobStatus> statuses = new ArrayList<>();
			shards.forEach((shardId, epoch) -> {
				JobKey key = new JobKey(method.job().id(), shardId);
				statuses.add(JobStatuses.of(method.name(), shardId, machine.progress(key), epoch,
						method.schedules().isDisabled() ? Duration.ZERO : service(method).knownFor(shardId),
						machine.isPaused(key), wall));
			});
			return statuses;
		});
	}

	/** Returns the epochs of the shards that a job runs for. */
	private Map<String, Long> epochs(JobMethod method) {
		Map<String, Long> shards = Objects.requireNonNullElse(service(method).shards(), Map.of());
		String id = method.job().id();
		return method.job().single() ? Map.of(id, shards.getOrDefault(id, 0L)) : shards;
	}

	/** Asks the store for a shard that is not known here, as it may be new. */
	private long epoch(JobMethod method, String shardId) {
		Long epoch = epochs(method).get(shardId);
		if (epoch == null && (method.job().single() || !hasSpec(method, shardId))) {
			throw new ShardManagerException(Kind.NOT_FOUND, method + " has no shard '" + shardId + "'");
		}
		return Objects.requireNonNullElse(epoch, 0L);
	}

	private boolean hasSpec(JobMethod method, String shardId) {
		try {
			return blocking(method).get(ServiceKeys.of(this.settings.prefix(), method.service()).spec(shardId)) != null;
		}
		catch (IllegalArgumentException ex) {
			return false;
		}
	}

	private BlockingStore blocking(JobMethod method) {
		return BlockingStore.of(this.store, this.settings.requestTimeout(),
				(reason, cause) -> new ShardManagerException(Kind.UNAVAILABLE,
						"a request for " + method + " failed: " + reason, cause));
	}

	private JobMethod method(String job) {
		JobMethod method = this.methods.get(job);
		if (method == null && !this.searched) {
			throw new ShardManagerException(Kind.UNAVAILABLE, "job '" + job
					+ "' is not known before the application has started; use Jobs later, for example in an ApplicationRunner");
		}
		if (method == null) {
			throw new ShardManagerException(Kind.NOT_FOUND,
					"there is no job '" + job + "'; this application has " + this.methods.keySet());
		}
		return method;
	}

	private Service service(JobMethod method) {
		return Objects.requireNonNull(this.services.get(method.service()));
	}

	private long wall() {
		return this.clock.millis();
	}

	@Override
	public void close() {
		this.services.values().forEach((service) -> service.driver.close());
	}

	private final class DefaultJobs implements Jobs {

		@Override
		public void runNow(String job) {
			command(Command.Kind.RUN, job, null);
		}

		@Override
		public void runNow(String job, String shardId) {
			commandForShard(Command.Kind.RUN, job, shardId);
		}

		@Override
		public void pause(String job) {
			command(Command.Kind.PAUSE, job, null);
		}

		@Override
		public void pause(String job, String shardId) {
			commandForShard(Command.Kind.PAUSE, job, shardId);
		}

		@Override
		public void resume(String job) {
			command(Command.Kind.RESUME, job, null);
		}

		@Override
		public void resume(String job, String shardId) {
			commandForShard(Command.Kind.RESUME, job, shardId);
		}

		@Override
		public List<JobStatus> status() {
			return JobRuntime.this.methods.keySet().stream().map(this::status).sorted(JobStatuses.WORST_FIRST).toList();
		}

		@Override
		public JobStatus status(String job) {
			JobMethod method = method(job);
			List<JobStatus> shards = statuses(method, epochs(method));
			JobKey all = JobKey.allShards(method.job().id());
			return JobStatuses.of(job, shards, method.job().single() ? shards.get(0).paused()
					: service(method).driver.read((machine) -> machine.isPaused(all)));
		}

		@Override
		public JobStatus status(String job, String shardId) {
			JobMethod method = method(job);
			return statuses(method, Map.of(shardId, epoch(method, shardId))).get(0);
		}

		@Override
		public List<JobStatus> shards(String job) {
			JobMethod method = method(job);
			return statuses(method, epochs(method)).stream().sorted(JobStatuses.WORST_FIRST).toList();
		}

	}

	private final class Service {

		private final String name;

		private final Set<String> singleJobs;

		/**
		 * An instance where a single job is switched off must not keep it from others.
		 */
		private final Set<String> switchedOff;

		private final JobDriver driver;

		private volatile @Nullable Shards shards;

		private Service(String name, List<JobMethod> jobs, ObservationRegistry observations) {
			JobRuntime runtime = JobRuntime.this;
			this.name = name;
			List<JobMethod> single = jobs.stream().filter((method) -> method.job().single()).toList();
			this.singleJobs = ids(single.stream());
			this.switchedOff = ids(
					single.stream().filter((method) -> !runtime.enabled || method.schedules().isDisabled()));
			// beside the keys of the service, whose watchers need none of this
			this.driver = new JobDriver(Keys.child(runtime.settings.prefix(), name + ".progress"),
					runtime.settings.participantId(),
					jobs.stream().map((method) -> new JobRunner(method, observations)).toList(), runtime.store,
					runtime.ticker, runtime::wall, runtime.settings.sessionTtl(), this::shards);
		}

		private Duration knownFor(String shardId) {
			Shards known = this.shards;
			long now = JobRuntime.this.ticker.nanoTime();
			return Duration.ofNanos((known != null) ? now - known.firstSeen().getOrDefault(shardId, now) : 0);
		}

		private static Set<String> ids(Stream<JobMethod> methods) {
			return methods.map((method) -> method.job().id()).collect(Collectors.toSet());
		}

		@SuppressWarnings("ReferenceEquality") // a description is replaced at each change
		private @Nullable Map<String, Long> shards() {
			ServiceDescription description = JobRuntime.this.descriptions.apply(this.name).orElse(null);
			Shards known = this.shards;
			if (description != null && (known == null || known.description() != description)) {
				Map<String, Long> epochs = new LinkedHashMap<>();
				description.shards().forEach((shard) -> epochs.put(shard.id(), shard.epoch()));
				Map<String, Long> before = (known != null) ? known.firstSeen() : Map.of();
				Long now = JobRuntime.this.ticker.nanoTime();
				known = new Shards(description, epochs,
						before.keySet().equals(epochs.keySet()) ? before
								: epochs.keySet()
									.stream()
									.collect(Collectors.toMap((id) -> id, (id) -> before.getOrDefault(id, now))));
				this.shards = known;
			}
			return (description != null && known != null) ? known.epochs() : null;
		}

	}

	private record Shards(ServiceDescription description, Map<String, Long> epochs, Map<String, Long> firstSeen) {
	}

}
