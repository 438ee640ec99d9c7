package dev.sm.internal.job;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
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
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.job.machine.JobCommand;
import dev.sm.internal.job.machine.JobKey;
import dev.sm.internal.job.machine.JobStateMachine;
import dev.sm.internal.ownership.InterceptedCallback;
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

/**
 * Finds and runs the jobs of one instance, with a {@link JobDriver} for each service that
 * has any, and implements {@link Jobs} for them. Thread-safe.
 */
public final class JobRuntime implements AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(ShardScheduled.class);

	/** Stands in for the handler of a service that has only jobs, also in messages. */
	private static final ShardCallback NO_HANDLER = new ShardCallback() {

		@Override
		public String toString() {
			return "of @ShardScheduled methods";
		}

	};

	private final CoordinationStore store;

	private final OwnershipSettings settings;

	private final BackgroundScheduler scheduler;

	private final Function<String, Optional<ServiceDescription>> descriptions;

	private final boolean enabled;

	private volatile Map<String, JobMethod> methods = Map.of();

	private volatile Map<String, Service> services = Map.of();

	private volatile Clock clock = Clock.system(ZoneId.systemDefault());

	/**
	 * Whether {@link #find} has been called, so that an unknown job really does not
	 * exist.
	 */
	private volatile boolean discovered;

	private volatile boolean started;

	/**
	 * Creates a runtime without jobs.
	 * @param descriptions returns what is known of a service, without blocking
	 * @param enabled whether this instance starts scheduled runs
	 */
	public JobRuntime(CoordinationStore store, OwnershipSettings settings, BackgroundScheduler scheduler,
			Function<String, Optional<ServiceDescription>> descriptions, boolean enabled) {
		this.store = store;
		this.settings = settings;
		this.scheduler = scheduler;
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
		this.discovered = true;
		List<JobMethods> found = factories.stream().map(JobMethods::new).filter(JobMethods::hasJobs).toList();
		if (found.isEmpty()) {
			return List.of();
		}
		ConfigurableListableBeanFactory beans = factories.get(0);
		// Whole milliseconds, like the stored times that its readings are compared with.
		this.clock = Clock.tick(beans.getBeanProvider(Clock.class).getIfUnique(Clock::systemDefaultZone),
				Duration.ofMillis(1));
		ZoneId zone = this.clock.getZone();
		Map<String, JobMethod> methods = new TreeMap<>();
		for (JobMethods each : found) {
			for (JobMethod method : each.create(defaultService, zone, this.enabled)) {
				JobMethod other = methods.put(method.name(), method);
				if (other != null) {
					throw new InvalidJobException(method.method(), "has the same name '" + method.name() + "' as '"
							+ ClassUtils.getQualifiedMethodName(other.method()) + "'; give each its own 'name'");
				}
			}
		}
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
			logDisabled();
		}
		return methods();
	}

	private void logDisabled() {
		logger.info("This instance does not run scheduled jobs, because 'sm.jobs.enabled' is false");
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

	/**
	 * Wraps the callback of a service's shard handler in one that also starts and stops
	 * the service's jobs.
	 */
	public ShardCallback callback(String service, @Nullable ShardCallback handler) {
		Service jobs = Objects.requireNonNull(this.services.get(service));
		return new InterceptedCallback(Objects.requireNonNullElse(handler, NO_HANDLER), List.of(jobs.driver),
				jobs.offer);
	}

	/**
	 * Sets whether the application is still starting, which holds scheduled runs back.
	 */
	public void setStarting(boolean starting) {
		dispatchToAll((machine) -> machine.setStarting(starting));
	}

	/**
	 * Reports the store sessions of processes that have recently crashed. Their long runs
	 * cannot be going on, so the next owners need not wait for them. Does not block.
	 */
	public void setCrashedSessions(Set<String> sessions) {
		this.scheduler.later(0, () -> dispatchToAll((machine) -> machine.setCrashedSessions(sessions)));
	}

	private void dispatchToAll(Consumer<JobStateMachine> event) {
		this.services.values().forEach((service) -> service.driver.dispatch(event));
	}

	/** Begins to read and watch the jobs' progress in the coordination store. */
	public void start() {
		if (!this.started) {
			this.services.values().forEach((service) -> service.driver.start());
		}
		this.started = true;
		dispatchToAll((machine) -> machine.setStopping(false));
	}

	/**
	 * Hands off the shards, and then waits for orphaned runs: those that go on under a
	 * lease after their shard was lost. Any that remain are interrupted when only a tenth
	 * of the time budget is left, which they get for ending.
	 */
	public void stop(Duration budget, Runnable handOff) {
		long deadlineNanos = this.scheduler.nanoTime() + budget.toNanos();
		dispatchToAll((machine) -> machine.setStopping(true));
		handOff.run();
		CompletableFuture<?> ended = Futures.each(this.services.values(),
				(service) -> service.driver.whenOrphansEnded());
		Futures.await(ended, Duration.ofNanos(deadlineNanos - this.scheduler.nanoTime()).minus(budget.dividedBy(10)));
		dispatchToAll(JobStateMachine::interruptOrphans);
		Futures.await(ended, Duration.ofNanos(deadlineNanos - this.scheduler.nanoTime()));
	}

	/** Returns how many runs so far were still executing long after their interrupt. */
	public long ignoredInterrupts() {
		return this.services.values().stream().mapToLong((service) -> service.driver.ignoredInterrupts()).sum();
	}

	/** Returns the API with which applications and operators query and control jobs. */
	public Jobs jobs() {
		return new DefaultJobs();
	}

	private void commandForShard(JobCommand.Kind kind, String job, String shardId) {
		// Reject null here, because command() would take it to mean all shards.
		Assert.notNull(shardId, "'shardId' must not be null");
		command(kind, job, shardId);
	}

	private void command(JobCommand.Kind kind, String job, @Nullable String shardId) {
		JobMethod method = method(job);
		if (shardId != null) {
			epoch(method, shardId);
		}
		String id = method.job().id();
		JobKey target = (shardId == null || method.job().single()) ? JobKey.allShards(id) : new JobKey(id, shardId);
		JobDriver driver = service(method).driver;
		JobCommand command = new JobCommand(kind, target, this.clock.instant(), 0);
		Transaction transaction = Transaction.builder().put(command.key(driver.root()), command.encode()).build();
		CommitResult result = blockingStore(method).await(() -> this.store.commit(transaction));
		driver.dispatch((machine) -> machine
			.onCommandStored(new JobCommand(kind, target, command.issued(), result.revision())));
	}

	private List<JobStatus> statuses(JobMethod method, Map<String, Long> shards) {
		JobDriver driver = service(method).driver;
		if (!driver.awaitLoaded(this.started ? this.settings.requestTimeout() : Duration.ZERO)) {
			throw new ShardManagerException(Kind.UNAVAILABLE,
					"the progress of " + method + " has not been read from the coordination store yet");
		}
		Instant wall = this.clock.instant();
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
		Map<String, Long> shards = Objects.requireNonNullElse(service(method).shardEpochs(), Map.of());
		String id = method.job().id();
		return method.job().single() ? Map.of(id, shards.getOrDefault(id, 0L)) : shards;
	}

	/**
	 * Returns the epoch of a shard, or 0 if it has no owner. A shard that this instance
	 * does not know may be new, so the store is asked before it is reported as missing.
	 * @throws ShardManagerException if the job has no such shard
	 */
	private long epoch(JobMethod method, String shardId) {
		Long epoch = epochs(method).get(shardId);
		if (epoch == null && (method.job().single() || !hasSpec(method, shardId))) {
			throw new ShardManagerException(Kind.NOT_FOUND, method + " has no shard '" + shardId + "'");
		}
		return Objects.requireNonNullElse(epoch, 0L);
	}

	private boolean hasSpec(JobMethod method, String shardId) {
		try {
			return blockingStore(method)
				.get(ServiceKeys.of(this.settings.prefix(), method.service()).spec(shardId)) != null;
		}
		catch (IllegalArgumentException ex) {
			return false;
		}
	}

	private BlockingStore blockingStore(JobMethod method) {
		return BlockingStore.of(this.store, this.settings.requestTimeout(),
				(reason, cause) -> new ShardManagerException(Kind.UNAVAILABLE,
						"a request for " + method + " failed: " + reason, cause));
	}

	private JobMethod method(String job) {
		JobMethod method = this.methods.get(job);
		if (method == null && !this.discovered) {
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

	@Override
	public void close() {
		this.services.values().forEach((service) -> service.driver.close());
	}

	private final class DefaultJobs implements Jobs {

		@Override
		public void runNow(String job) {
			command(JobCommand.Kind.RUN, job, null);
		}

		@Override
		public void runNow(String job, String shardId) {
			commandForShard(JobCommand.Kind.RUN, job, shardId);
		}

		@Override
		public void pause(String job) {
			command(JobCommand.Kind.PAUSE, job, null);
		}

		@Override
		public void pause(String job, String shardId) {
			commandForShard(JobCommand.Kind.PAUSE, job, shardId);
		}

		@Override
		public void resume(String job) {
			command(JobCommand.Kind.RESUME, job, null);
		}

		@Override
		public void resume(String job, String shardId) {
			commandForShard(JobCommand.Kind.RESUME, job, shardId);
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

	/** The jobs of one service, with their driver and the service's shards. */
	private final class Service {

		private final String name;

		/**
		 * The jobs that run once among all instances, each as a shard that this instance
		 * offers to own. It takes one that is switched off here only as a last resort, or
		 * it would keep other instances from running it.
		 */
		private final Offer offer;

		private final JobDriver driver;

		private volatile @Nullable KnownShards shards;

		private Service(String name, List<JobMethod> jobs, ObservationRegistry observations) {
			JobRuntime runtime = JobRuntime.this;
			this.name = name;
			List<JobMethod> single = jobs.stream().filter((method) -> method.job().single()).toList();
			Stream<JobMethod> disabled = single.stream()
				.filter((method) -> !runtime.enabled || method.schedules().isDisabled());
			this.offer = new Offer(ids(single.stream()), ids(disabled), Offer.Stage.READY);
			// The progress is stored next to the service's keys and not below them, so
			// that the service's watchers are not woken by each write of progress.
			this.driver = new JobDriver(Keys.child(runtime.settings.prefix(), name + ".progress"),
					runtime.settings.participantId(), jobs, observations, runtime.store, runtime.scheduler,
					runtime.clock, runtime.settings.sessionTtl(), this::shardEpochs);
		}

		private Duration knownFor(String shardId) {
			KnownShards known = this.shards;
			long nowNanos = JobRuntime.this.scheduler.nanoTime();
			return Duration
				.ofNanos((known != null) ? nowNanos - known.firstSeenAtNanos().getOrDefault(shardId, nowNanos) : 0);
		}

		private static Set<String> ids(Stream<JobMethod> methods) {
			return methods.map((method) -> method.job().id()).collect(Collectors.toSet());
		}

		@SuppressWarnings("ReferenceEquality") // a description is replaced at each change
		private @Nullable Map<String, Long> shardEpochs() {
			ServiceDescription description = JobRuntime.this.descriptions.apply(this.name).orElse(null);
			KnownShards known = this.shards;
			if (description != null && (known == null || known.description() != description)) {
				Map<String, Long> epochs = new LinkedHashMap<>();
				description.shards().forEach((shard) -> epochs.put(shard.id(), shard.epoch()));
				Map<String, Long> previouslySeenAtNanos = (known != null) ? known.firstSeenAtNanos() : Map.of();
				Long nowNanos = JobRuntime.this.scheduler.nanoTime();
				Map<String, Long> firstSeenAtNanos = new HashMap<>();
				epochs.keySet()
					.forEach((id) -> firstSeenAtNanos.put(id, previouslySeenAtNanos.getOrDefault(id, nowNanos)));
				known = new KnownShards(description, epochs, firstSeenAtNanos);
				this.shards = known;
			}
			return (description != null && known != null) ? known.epochs() : null;
		}

	}

	/**
	 * What is derived from one description of a service, cached until that changes.
	 *
	 * @param firstSeenAtNanos the monotonic time at which this instance first saw each
	 * shard
	 */
	private record KnownShards(ServiceDescription description, Map<String, Long> epochs,
			Map<String, Long> firstSeenAtNanos) {
	}

}
