package dev.sm.internal.operations.operator;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.Placement;
import dev.sm.cache.PoolDescription;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.event.MigrationPhase;
import dev.sm.event.OperatorAction.Outcome;
import dev.sm.event.OperatorLog;
import dev.sm.internal.cache.bootstrap.LivePoolMigrations;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.InboxStatus;
import dev.sm.internal.operations.diagnostics.Orphans;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.operator.ServiceView.ParticipantView;
import dev.sm.internal.operations.operator.ServiceView.ShardView;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.job.Jobs;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

import org.springframework.core.NestedRuntimeException;
import org.springframework.util.Assert;

/**
 * What operators can see and do. The endpoints and the console only translate HTTP, so
 * both check, execute and log a request in the same way. Pass what a method throws to
 * {@link RequestFailedException#of}. Thread-safe.
 */
public final class OperatorService {

	private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

	private final Map<String, ShardManager> managers;

	private final Supplier<MembershipStatus> session;

	private final Map<String, Integer> configuredCounts;

	private final Timeline timeline;

	private final ShardedTemplates templates;

	private final BooleanSupplier cacheStarted;

	private final Supplier<@Nullable PoolMigrations> migrations;

	private final Supplier<Jobs> jobs;

	private final MessageRuntime messages;

	private final Supplier<List<Orphans>> orphans;

	private final OperatorLog log;

	private final @Nullable String role;

	/**
	 * @param configuredCounts the numbers of fixed shards that apply until the store has
	 * given its own
	 * @param cacheStarted whether the pools exist. Any use of the templates creates them
	 * @param migrations supplies {@code null} if the pools cannot migrate; asked late,
	 * because that may create the pools
	 * @param orphans supplies none if the application has neither a state nor an inbox
	 * @param role the role that changes require, or {@code null} for none
	 */
	public OperatorService(Map<String, ShardManager> managers, Supplier<MembershipStatus> session,
			Map<String, Integer> configuredCounts, Timeline timeline, ShardedTemplates templates,
			BooleanSupplier cacheStarted, Supplier<@Nullable PoolMigrations> migrations, Supplier<Jobs> jobs,
			MessageRuntime messages, Supplier<List<Orphans>> orphans, OperatorLog log, @Nullable String role) {
		// no copy: the service of single jobs is added when all beans exist
		this.managers = managers;
		this.session = session;
		this.configuredCounts = configuredCounts;
		this.timeline = timeline;
		this.templates = templates;
		this.cacheStarted = cacheStarted;
		this.migrations = migrations;
		this.jobs = jobs;
		this.messages = messages;
		this.orphans = orphans;
		this.log = log;
		this.role = role;
	}

	/** Returns all services, each with its first shards. */
	public Map<String, ServiceView> services() {
		return byName(this.managers.keySet(), (service) -> service(service, null, null));
	}

	public ServiceView service(String service, @Nullable String offset, @Nullable String limit) {
		ServiceDescription description = manager(service).describe();
		List<ShardInfo> page = description.shards().stream().skip(offset(offset)).limit(limit(limit)).toList();
		String outdated = whyOutdated();
		return new ServiceView(description.generation(), (outdated != null) ? null : description.controller(), outdated,
				description.participants().stream().map((one) -> ParticipantView.of(one, outdated)).toList(),
				views(service, page, outdated), description.shards().size(), description.fixedShards());
	}

	/** Returns the owner of a key in a service that has fixed shards. */
	public KeyView owner(String service, String key) {
		Assert.isTrue(fixedShards(service) > 0, () -> "service '" + service
				+ "' has no fixed shards, so keys do not belong to a shard; use the id of a shard instead");
		return place(service, key);
	}

	/** Returns the place of a key in each pool, and in each service with fixed shards. */
	public KeyLocations locate(String key) {
		List<String> services = this.managers.keySet().stream().filter((service) -> fixedShards(service) > 0).toList();
		return new KeyLocations(key, byName(pools(), (pool) -> pool(pool).explain(key)),
				byName(services, (service) -> place(service, key)));
	}

	int fixedShards(String service) {
		return manager(service).fixedShards().orElse(this.configuredCounts.getOrDefault(service, 0));
	}

	/**
	 * Returns the owner of a key. In a service with named shards, a key is a shard's id.
	 */
	KeyView place(String service, String key) {
		int count = fixedShards(service);
		return place(service, key, (count > 0) ? ManagedShard.idFor(key, count) : key);
	}

	KeyView place(String service, String key, String id) {
		ServiceDescription description = manager(service).describe();
		ShardInfo info = description.shards()
			.stream()
			.filter((shard) -> shard.id().equals(id))
			.findFirst()
			.orElse(new ShardInfo(id, null, 0, ShardState.UNPLACED, 0, ""));
		String address = description.participants()
			.stream()
			.filter((participant) -> participant.id().equals(info.owner()))
			.findFirst()
			.map(ParticipantInfo::address)
			.orElse(null);
		ShardView shard = views(service, List.of(info), whyOutdated()).get(0);
		return new KeyView(key, id, shard.owner(), address, shard.since(), shard.epoch(), shard.state(),
				shard.reason());
	}

	private List<ShardView> views(String service, List<ShardInfo> shards, @Nullable String outdated) {
		// Without a session, this instance still knows which shards it holds itself.
		Set<String> held = (outdated != null)
				? manager(service).held().stream().map(Shard::id).collect(Collectors.toSet()) : Set.of();
		return shards.stream().map((shard) -> {
			Long sinceEpochMillis = this.timeline.ownedSinceEpochMillis(service, shard.id());
			Instant since = (sinceEpochMillis != null) ? Instant.ofEpochMilli(sinceEpochMillis) : null;
			return ShardView.of(shard, since, held.contains(shard.id()) ? null : outdated);
		}).toList();
	}

	/** Returns {@code null} while this instance has a session. */
	private @Nullable String whyOutdated() {
		MembershipStatus status = this.session.get();
		if (status.valid()) {
			return null;
		}
		String silence = (status.silence() != null)
				? "the coordination store last responded " + status.silence().toSeconds() + " s ago"
				: "the coordination store has not responded yet";
		return "this instance has no session: " + silence
				+ ((status.lastError() != null) ? ": " + status.lastError() : "");
	}

	/** Returns no pools while the application does not use the cache. */
	public Set<String> pools() {
		return this.cacheStarted.getAsBoolean() ? this.templates.names() : Set.of();
	}

	public ShardedTemplate pool(String pool) {
		return this.templates.get(requirePool(pool));
	}

	/**
	 * Probes the nodes of a pool. If that fails or takes too long, the result is what the
	 * pool already knows about them.
	 */
	public static CompletableFuture<PoolDescription> probe(ShardedTemplate template) {
		return template.probe()
			.completeOnTimeout(template.describe(), PROBE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
			.exceptionally((any) -> template.describe());
	}

	private String requirePool(String pool) {
		if (!this.templates.names().contains(pool)) {
			throw RequestFailedException.unknown("pool", pool, pools());
		}
		return pool;
	}

	public Map<String, MigrationView> migrations() {
		return byName(pools(), (pool) -> MigrationView.of(requireMigrations().status(pool)));
	}

	/** Returns all jobs, a page of one job's shards, or one of these shards. */
	public Object jobs(@Nullable String job, @Nullable String shard, @Nullable String offset, @Nullable String limit) {
		Jobs jobs = this.jobs.get();
		if (job == null) {
			Assert.isTrue(shard == null && offset == null && limit == null,
					"'shard', 'offset' and 'limit' need 'job', the job that they are for");
			return Map.of("jobs",
					jobs.status().stream().map((one) -> JobView.Whole.of(one, jobs.shards(one.job()))).toList());
		}
		if (shard != null) {
			return JobView.of(jobs.status(job, shard));
		}
		return JobView.Page.of(job, jobs.shards(job), offset(offset), limit(limit));
	}

	/** Asks the database about all inboxes. */
	public AllInboxes readInboxes() {
		return askDatabase(() -> new AllInboxes(this.messages.names().stream().map(this.messages::status).toList(),
				this.orphans.get().stream().flatMap((finder) -> finder.list().stream()).toList()));
	}

	/**
	 * Returns what a user may see of the inboxes.
	 * @param seesData whether the user may see keys, and more of an error than its class
	 */
	public Map<String, Object> inboxes(AllInboxes all, boolean seesData) {
		List<InboxView> views = all.declared().stream().map((one) -> InboxView.of(one, seesData)).toList();
		return new TreeMap<>(Map.of("inboxes", views, "orphans", all.orphans()));
	}

	static <T> T askDatabase(Supplier<T> question) {
		try {
			return question.get();
		}
		// not DataAccessException, which an application without a database may lack
		catch (NestedRuntimeException | CompletionException ex) {
			// the message of a driver may contain the database's URL
			throw RequestFailedException.unavailable("the database has failed with " + ex.getClass().getSimpleName());
		}
	}

	static int offset(@Nullable String offset) {
		return RequestValidator.integer("offset", offset, 0, 0, Integer.MAX_VALUE);
	}

	private static int limit(@Nullable String limit) {
		return RequestValidator.integer("limit", limit, ServiceView.MAX_SHARDS, 1, ServiceView.MAX_SHARDS);
	}

	public boolean mayOperate(Predicate<String> hasRole) {
		return this.role == null || hasRole.test(this.role);
	}

	/** Refuses to show keys, values and payloads to a user who is no operator. */
	public void requireOperator(Predicate<String> hasRole) {
		if (!mayOperate(hasRole)) {
			throw RequestFailedException.forbidden("keys and their data require the role '" + this.role + "'");
		}
	}

	/**
	 * Whether a user of the console or of the endpoint for inboxes may see keys, values,
	 * payloads and the texts of errors. Only operators may. Without Spring Security, or
	 * without roles, everybody is an operator if changes are allowed, and otherwise
	 * nobody is.
	 * @param hasRole whether the user has a role, or {@code null} if the request has come
	 * in a way that knows no roles
	 * @param allowsChanges whether the console or the endpoint that was asked allows
	 * changes
	 */
	public boolean seesData(@Nullable Predicate<String> hasRole, boolean allowsChanges) {
		return (this.role != null && hasRole != null) ? hasRole.test(this.role) : allowsChanges;
	}

	/** Logs a request that its sender may not make, and returns the exception for it. */
	public RequestFailedException forbid(OperatorRequest request, String reason) {
		this.log.record(request.toAction(Outcome.REFUSED, reason, Map.of()));
		return RequestFailedException.forbidden(reason);
	}

	/**
	 * Executes a request, and logs it whatever its outcome is.
	 * @param actions the actions that the request's source offers
	 * @param hasRole whether the user has a role
	 * @return the body of the response
	 */
	public Object execute(OperatorRequest request, List<String> actions, Predicate<String> hasRole) {
		return execute(request, actions, hasRole, (action) -> switch (action) {
			case "plan", "begin", "end", "abort" -> migrate(action, request);
			case "run", "pause" -> changeJob(action, request);
			case "retry", "discard" -> changeMessage(action, request);
			case "resume" ->
				request.parameters().containsKey("job") ? changeJob(action, request) : changeShards(action, request);
			default -> changeShards(action, request);
		});
	}

	<T> T execute(OperatorRequest request, List<String> actions, Predicate<String> hasRole,
			Function<String, T> change) {
		if (!mayOperate(hasRole)) {
			throw forbid(request, "this requires the role '" + this.role + "'");
		}
		Outcome outcome = Outcome.FAILED;
		String reason = "";
		Map<String, String> effects = new HashMap<>();
		try {
			T result = change.apply(RequestValidator.action(request.action(), actions));
			if (result instanceof ChangedMessages changed) {
				effects.put("count", Long.toString(changed.count()));
			}
			outcome = Outcome.DONE;
			return result;
		}
		catch (RuntimeException ex) {
			RequestFailedException failure = RequestFailedException.of(ex);
			outcome = failure.isRefusal() ? Outcome.REFUSED : Outcome.FAILED;
			// Only the first line: further ones may quote a value.
			reason = String.valueOf(failure.getMessage()).split("\n", 2)[0];
			throw failure;
		}
		finally {
			this.log.record(request.toAction(outcome, reason, effects));
		}
	}

	private JobView.Accepted changeJob(String action, OperatorRequest request) {
		Jobs jobs = this.jobs.get();
		String job = request.required("job");
		String shard = request.get("shard");
		// Actuator drops unknown fields, so a misspelled 'shard' looks like none.
		boolean all = Boolean.parseBoolean(request.get("all"));
		boolean oneShard = shard != null;
		Assert.isTrue(oneShard != all, () -> "the action '" + action
				+ "' needs either 'shard' with the id of one shard, or 'all' set to true for the whole job");
		if (shard == null) {
			switch (action) {
				case "run" -> jobs.runNow(job);
				case "pause" -> jobs.pause(job);
				default -> jobs.resume(job);
			}
		}
		else {
			switch (action) {
				case "run" -> jobs.runNow(job, shard);
				case "pause" -> jobs.pause(job, shard);
				default -> jobs.resume(job, shard);
			}
		}
		return new JobView.Accepted(job, action, shard);
	}

	private Object changeMessage(String action, OperatorRequest request) {
		String inbox = request.required("inbox");
		String id = request.get("id");
		String group = request.get("group");
		String version = request.get("version");
		boolean discard = action.equals("discard");
		// Actuator drops unknown fields, so a misspelled 'id' must not mean all.
		Assert.isTrue((id == null) == (group != null || Boolean.parseBoolean(request.get("all"))),
				() -> "the action '" + action + "' needs either 'id', or 'group', or 'all' set to true");
		boolean declared = this.messages.names().contains(inbox);
		long count = 0;
		if (declared) {
			count = askDatabase(() -> this.messages.retryOrDiscard(inbox, id, group, discard, version));
		}
		else if (discard && id == null && group == null) {
			count = askDatabase(
					() -> this.orphans.get().stream().mapToLong((one) -> one.discardInbox(inbox, version)).sum());
		}
		if (count == 0 && !declared) {
			throw RequestFailedException.unknown("inbox", inbox, this.messages.names());
		}
		if (count == 0 && id != null) {
			throw RequestFailedException
				.notFound("inbox '" + inbox + "' has no failing message with the id '" + id + "'");
		}
		return new ChangedMessages(inbox, action, count);
	}

	private Accepted changeShards(String action, OperatorRequest request) {
		String service = request.required("service");
		ShardManager manager = manager(service);
		switch (action) {
			case "add" -> manager.add(spec(request));
			case "update" -> manager.update(spec(request));
			case "remove" -> manager.remove(request.required("shard"));
			case "move" -> manager.move(request.required("shard"), request.required("participant"));
			case "drain" -> manager.drain(request.required("participant"));
			case "resume" -> manager.resume(request.required("participant"));
			default -> throw new IllegalStateException("the action '" + action + "' is not implemented");
		}
		return new Accepted(service, action, request.get("shard"), request.get("participant"));
	}

	private static ShardSpec spec(OperatorRequest request) {
		return ShardSpec.builder(request.required("shard"))
			.task(request.get("task"))
			.weight(RequestValidator.number("weight", request.get("weight"), 1))
			.tags(RequestValidator.names(request.get("tags")))
			.pin(request.get("pin"))
			.group(Objects.requireNonNullElse(request.get("group"), ""))
			.build();
	}

	private Object migrate(String action, OperatorRequest request) {
		String pool = requirePool(request.required("pool"));
		PoolMigrations migrations = requireMigrations();
		ContinuumSpec continuum = continuum(request.get("continuum"), request.get("hash"));
		String version = request.get("version");
		boolean needsOwnsAllKeys = migrations instanceof LivePoolMigrations live && live.needsOwnsAllKeys(pool);
		if (version != null) {
			requireAsShown(pool, migrations.status(pool), version);
			if (migrations instanceof LivePoolMigrations live) {
				// This instance may lag, and another operator may be faster.
				migrations = live.checking((stored) -> requireAsShown(pool, stored, version));
			}
		}
		return switch (action) {
			case "plan" -> MigrationView.Plan.of(migrations.plan(pool, weights(request), continuum), needsOwnsAllKeys);
			case "begin" -> MigrationView.of(migrations.begin(pool, weights(request), continuum, mode(request),
					Boolean.parseBoolean(request.get("ownsAllKeys"))));
			case "end" -> MigrationView.of(migrations.end(pool));
			default -> MigrationView.of(migrations.abort(pool));
		};
	}

	/** Rejects a request that was confirmed for another state of the pool. */
	private static void requireAsShown(String pool, MigrationStatus now, String version) {
		if (!version.equals(MigrationView.versionOf(now))) {
			Map<String, Integer> weights = new TreeMap<>(now.to());
			String state = now.aborting() ? "Its migration is already aborting" : (now.step() == MigrationPhase.STABLE)
					? "No migration is running, and its weights are " + weights : "It is migrating to " + weights;
			throw RequestFailedException.conflict("pool '" + pool + "' has changed since it was shown. " + state);
		}
	}

	private static @Nullable ContinuumSpec continuum(@Nullable String algorithm, @Nullable String hash) {
		Assert.isTrue(hash == null || algorithm != null, "'hash' needs 'continuum', the algorithm that it is for");
		return (algorithm != null) ? new ContinuumSpec(algorithm, Map.of(), hash, null) : null;
	}

	private static Map<String, Integer> weights(OperatorRequest request) {
		// A change of the algorithm may keep the weights, which an empty map stands for.
		return (request.get("nodes") == null && request.get("continuum") != null) ? Map.of()
				: RequestValidator.weights(request.required("nodes"));
	}

	private static MigrationMode mode(OperatorRequest request) {
		String mode = request.required("mode");
		return switch (mode.toLowerCase(Locale.ROOT)) {
			case "active" -> MigrationMode.ACTIVE;
			case "passive" -> MigrationMode.PASSIVE;
			default -> throw new IllegalArgumentException("'mode' must be active or passive (was '" + mode + "')");
		};
	}

	boolean hasService(String service) {
		return this.managers.containsKey(service);
	}

	ShardManager manager(String service) {
		ShardManager manager = this.managers.get(service);
		if (manager == null) {
			throw RequestFailedException.unknown("service", service, this.managers.keySet());
		}
		return manager;
	}

	private PoolMigrations requireMigrations() {
		PoolMigrations migrations = this.migrations.get();
		Assert.notNull(migrations, "this application has no pools that can migrate");
		return migrations;
	}

	static <T> Map<String, T> byName(Collection<String> names, Function<String, T> view) {
		Map<String, T> views = new TreeMap<>();
		names.forEach((name) -> views.put(name, view.apply(name)));
		return views;
	}

	record ChangedMessages(String inbox, String action, long count) {
	}

	public record AllInboxes(List<InboxStatus> declared, List<Orphans.Orphan> orphans) {
	}

	public record KeyLocations(String key, Map<String, Placement> pools, Map<String, KeyView> services) {

	}

	/** A request that the store has saved; its effects follow later. */
	@JsonInclude(JsonInclude.Include.NON_NULL)
	record Accepted(String service, String action, @Nullable String shard, @Nullable String participant) {

	}

}
