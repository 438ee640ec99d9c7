package dev.sm.internal.message;

import java.time.Clock;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.table.ErrorGroups;
import dev.sm.internal.message.table.InboxStatus;
import dev.sm.internal.message.table.InboxWorkers;
import dev.sm.internal.message.table.MessageSearch.FailingRow;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.message.table.PendingMessages;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.internal.start.RelaxedNames;
import dev.sm.internal.start.StartFailureException;
import dev.sm.json.ValueMapper;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.shard.Shard;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.util.Assert;
import org.springframework.util.function.ThrowingConsumer;

/**
 * The inboxes of one instance, and their link to the shards that it gains and loses. It
 * needs a database, and polls it, only once an inbox is declared.
 * <p>
 * After a sender's commit, the owner of the key gets a notice: a short network message
 * that names the key. Notices only make delivery fast. If one gets lost, the next poll
 * finds the row. Thread-safe.
 */
public final class MessageRuntime implements ShardLifecycleInterceptor {

	private static final Logger logger = LoggerFactory.getLogger(Inbox.class);

	private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,100}");

	private final ListeningShards shards;

	/** The inboxes that further methods may share, by name. Guarded by this. */
	private final Map<String, DeclaredInbox<Object>> eventInboxes = new HashMap<>();

	private final Settings settings;

	private final BackgroundScheduler scheduler;

	private final Cluster cluster;

	/** Created with the first inbox, and {@code null} until then. */
	private volatile @Nullable Dispatcher dispatcher;

	private final DeliveryGate gate = new DeliveryGate(DeliveryGate.LISTENER_TIMEOUT);

	/** Created with the first inbox, and {@code null} until then. */
	private volatile @Nullable MessageTable table;

	private volatile boolean started;

	public MessageRuntime(Settings settings, BackgroundScheduler scheduler, Cluster cluster, ListeningShards shards) {
		this.settings = settings;
		this.scheduler = scheduler;
		this.cluster = cluster;
		this.shards = shards;
	}

	/**
	 * Returns the bean with which the application declares its inboxes.
	 * @param resources called for each declaration. It must return the same resources
	 * each time, or throw if the application cannot have inboxes, as without a database
	 */
	public Inboxes inboxes(Supplier<Resources> resources) {
		return new EventInboxes() {

			@Override
			public <M> Inbox<M> transactional(String name, Class<M> type, ThrowingConsumer<Delivery<M>> listener) {
				return declare(name, Kind.TRANSACTIONAL, type, (one) -> listener.accept(one.get(0)), resources.get());
			}

			@Override
			public <M> Inbox<M> batched(String name, Class<M> type, ThrowingConsumer<List<Delivery<M>>> listener) {
				return declare(name, Kind.BATCHED, type, listener, resources.get());
			}

			@Override
			public <M> Inbox<M> atLeastOnce(String name, Class<M> type, ThrowingConsumer<Delivery<M>> listener) {
				return declare(name, Kind.AT_LEAST_ONCE, type, (one) -> listener.accept(one.get(0)), resources.get());
			}

			@Override
			public Inbox<Object> addMethod(String name, ListenerMethod method) {
				Resources found = resources.get();
				return declareOrShare(name, method, Listener.ofMethod(name, method, found), found);
			}

		};
	}

	private synchronized Inbox<Object> declareOrShare(String name, ListenerMethod method, Listener<Object> listener,
			Resources resources) {
		Kind kind = method.isTransactional() ? Kind.TRANSACTIONAL : Kind.AT_LEAST_ONCE;
		DeclaredInbox<Object> inbox = this.eventInboxes.get(name);
		if (inbox == null) {
			inbox = declare(name, kind, listener, resources);
			this.eventInboxes.put(name, inbox);
			return inbox.sender();
		}
		Assert.state(inbox.kind() == kind, () -> method.describe("differs in 'transactional' from another method of "
				+ "inbox '" + name + "'. Give both the same value"));
		inbox.listeners().add(listener);
		return inbox.sender();
	}

	private <M> Inbox<M> declare(String name, Kind kind, Class<M> type, ThrowingConsumer<List<Delivery<M>>> function,
			Resources resources) {
		return declare(name, kind, Listener.ofFunction(name, type, function, resources.mapper()), resources).sender();
	}

	private synchronized <M> DeclaredInbox<M> declare(String name, Kind kind, Listener<M> listener,
			Resources resources) {
		Assert.isTrue(NAME.matcher(name).matches(), () -> "The name of an inbox must have 1 to 100 letters, digits, "
				+ "dots, hyphens or underscores (was '" + name + "')");
		Assert.state(this.cluster.shardCount() > 0,
				() -> "The inbox '" + name + "' needs fixed shards, and service '" + this.settings.service()
						+ "' has none. Give the handler with @ShardIds another name than the application's, as in "
						+ "@ShardHandler(\"devices\"), and let 'sm.shards.count' be above 0");
		if (this.dispatcher == null
				&& resources.beans().getBeanNamesForType(ReactiveTransactionManager.class, false, false).length > 0) {
			throw new StartFailureException(
					"The application has the inbox '" + name + "' and a ReactiveTransactionManager, as for R2DBC. "
							+ "A message would be sent even if its reactive transaction rolled back.",
					"Use JDBC or JPA for transactions, and remove that bean. If Spring Boot creates it, exclude "
							+ "R2dbcTransactionManagerAutoConfiguration.");
		}
		Dispatcher dispatcher = Objects.requireNonNullElseGet(this.dispatcher,
				() -> new Dispatcher(this.settings, resources, this.shards, this.scheduler));
		DeclaredInbox<M> inbox = new DeclaredInbox<>(name, kind, listener, resources, new OwnerNotifier(this.cluster,
				resources.table().database(), this.scheduler, resources.clock(), this.settings.pollInterval()),
				this.gate);
		Map<String, Integer> ownWorkers = this.settings.ownWorkers();
		dispatcher.add(name, inbox, ownWorkers.get(RelaxedNames.spellingAmong(ownWorkers.keySet(), name)));
		this.dispatcher = dispatcher;
		this.table = resources.table();
		if (this.started) {
			logger.warn("The inbox '{}' was declared only after the start. Its messages and timers wait at each "
					+ "instance that has not declared it yet. Declare it in a bean with @Lazy(false)", name);
		}
		this.cluster.participate();
		// Poll now for this inbox's rows. If no shard has arrived yet, the arrival of the
		// first one starts the poll.
		if (this.shards.addCount() > 0) {
			dispatcher.pollAll();
		}
		return inbox;
	}

	/**
	 * Sets whether the application is still starting. Until it has started, no messages
	 * are delivered for new shards.
	 */
	public void setStarting(boolean starting) {
		if (!starting && !this.started) {
			warnOfUnknownInboxes();
		}
		this.started = !starting;
		this.shards.setStarting(starting);
		pollAll();
	}

	private void warnOfUnknownInboxes() {
		for (String name : this.settings.ownWorkers().keySet()) {
			if (!names().contains(RelaxedNames.spellingAmong(names(), name))) {
				logger.warn(
						"'sm.messages.inboxes.{}.concurrency' has no effect, because no inbox has that name. Use one of {}",
						name, names());
			}
		}
	}

	private void pollAll() {
		Dispatcher dispatcher = this.dispatcher;
		if (dispatcher != null) {
			dispatcher.pollAll();
		}
	}

	/** Returns the names of the declared inboxes, in alphabetical order. */
	public Set<String> names() {
		Dispatcher dispatcher = this.dispatcher;
		return (dispatcher != null) ? Collections.unmodifiableSet(dispatcher.inboxes().keySet()) : Set.of();
	}

	/**
	 * Returns the inboxes that are waiting for the database to store the outcome of a
	 * delivery, each with the database's error.
	 */
	public Map<String, String> stalledInboxes() {
		Dispatcher dispatcher = this.dispatcher;
		return (dispatcher != null) ? dispatcher.stalledInboxes() : Map.of();
	}

	/**
	 * Queries an inbox's backlog, later timers and failures. The cost grows with the
	 * number of all its rows.
	 */
	public InboxStatus status(String inbox) {
		return inbox(inbox).operations().status(workers(inbox));
	}

	public InboxWorkers workers(String inbox) {
		return Objects.requireNonNull(this.dispatcher).workers(inbox);
	}

	/** Queries a page of a key's messages, and the same page of its timers. */
	public PendingMessages pending(String inbox, String key, int offset, int limit) {
		return inbox(inbox).operations().pending(key, offset, limit);
	}

	/**
	 * Does {@link Inbox#cancel(String, String)}. The unnamed timer has the empty name.
	 */
	public boolean cancel(String inbox, String key, String timer) {
		return inbox(inbox).sender().cancel(key, timer);
	}

	/**
	 * Whether this instance is the one that counts the backlogs for the gauges: the owner
	 * of the first shard. All would get the same numbers.
	 */
	public boolean countsBacklogs() {
		return this.shards.openShards().stream().anyMatch((shard) -> shard.id() == 0);
	}

	/**
	 * Queries only an inbox's backlog. That is cheaper than {@link #status(String)},
	 * because it reads hardly any of the timers that are not due yet.
	 */
	public InboxStatus.Backlog backlog(String inbox) {
		return inbox(inbox).operations().backlog();
	}

	/**
	 * Makes the currently failing messages and timers due immediately, or deletes them so
	 * that their keys can continue. It uses many short transactions, so if it throws, a
	 * part may be done. A discard does not stop an attempt that is already running.
	 * @param id only the one with this id, or {@code null} for any
	 * @param group only those of this {@link InboxStatus.ErrorGroup}, or {@code null} for
	 * any
	 * @param version of the group or the inbox as the operator has seen it, or
	 * {@code null} to take whatever is failing
	 * @return how many it has changed
	 * @throws IllegalArgumentException if the version differs. Nothing has changed then
	 */
	public long retryOrDiscard(String inbox, @Nullable String id, @Nullable String group, boolean discard,
			@Nullable String version) {
		Predicate<FailingRow> hasId = (failing) -> id == null || id.equals(failing.row().id());
		return inbox(inbox).operations()
			.retryOrDiscard((group != null) ? hasId.and(ErrorGroups.membersOf(group)) : hasId, discard, version);
	}

	/**
	 * Stops the deliveries of a key that is about to be erased.
	 * @return {@code null} if the service has no inbox
	 */
	public @Nullable MessageErasure beginErasure(String service, String key) {
		MessageTable table = this.table;
		return (table != null && service.equals(this.settings.service()))
				? new MessageErasure(RowHash.of(key), this.gate, table) : null;
	}

	/** Returns an inbox, which must have been declared. */
	public DeclaredInbox<?> inbox(String name) {
		Dispatcher dispatcher = this.dispatcher;
		return Objects.requireNonNull((dispatcher != null) ? dispatcher.inboxes().get(name) : null, name);
	}

	/**
	 * Receives a notice that was sent with {@link Cluster#notifyOwner}, and queues its
	 * key for delivery. Does not block.
	 * @param notice the inbox, the key's hash and the shard's id, separated by spaces. A
	 * later release may append further fields
	 */
	public void onNotice(String notice) {
		Dispatcher dispatcher = this.dispatcher;
		String[] parts = notice.split(" ", -1);
		if (dispatcher != null && parts.length >= 3) {
			dispatcher.onNotice(KeyTask.of(parts[0], parts[1], Integer.parseInt(parts[2])));
		}
	}

	@Override
	public void intercept(Event event, Shard shard, Call call) throws Exception {
		ManagedShard inboxShard = asInboxShard(shard);
		if (event == Event.DROP && inboxShard != null) {
			this.shards.remove(inboxShard);
		}
		call.proceed();
		// Record the drop as planned only if the shard is still ours. If it was lost with
		// the coordination session, the database may be unreachable too.
		if (event == Event.DROP && inboxShard != null && inboxShard.isValid()) {
			Dispatcher dispatcher = this.dispatcher;
			if (dispatcher != null) {
				dispatcher.recordPlannedDrop(shard);
			}
		}
		if (event == Event.ADD && inboxShard != null) {
			inboxShard.added().thenRun(() -> {
				this.shards.add(inboxShard);
				pollAll();
			});
		}
	}

	@Override
	public CompletionStage<?> quiesce(Shard shard) {
		ManagedShard inboxShard = asInboxShard(shard);
		return (inboxShard != null) ? inboxShard.backgroundWork().drain() : CompletableFuture.completedFuture(true);
	}

	/** Returns the shard if it is a fixed shard of the inboxes' service, or else null. */
	private @Nullable ManagedShard asInboxShard(Shard shard) {
		ManagedShard managed = ManagedShard.of(shard);
		return (shard.service().equals(this.settings.service()) && managed.count() > 0) ? managed : null;
	}

	/**
	 * Settings of all inboxes.
	 *
	 * @param service the service over whose fixed shards the keys are spread
	 * @param sharedWorkers the most listener calls at a time, of all inboxes without
	 * workers of their own; {@code null} for 80% of the connection pool's size
	 * @param ownWorkers the same limit for each other inbox, by its name
	 */
	public record Settings(String service, Duration pollInterval, @Nullable Integer sharedWorkers,
			Map<String, Integer> ownWorkers) {
	}

	/**
	 * What inboxes need from the application.
	 *
	 * @param clock decides when timers are due
	 * @param beans has the {@code ThreadLocalAccessor} beans whose values a message keeps
	 */
	public record Resources(MessageTable table, KeyTraffic traffic, ValueMapper mapper, Clock clock,
			ObservationRegistry observations, ListableBeanFactory beans) {
	}

	/** What inboxes need to know of, and send to, other instances. No method blocks. */
	public interface Cluster {

		/** Returns the number of fixed shards, as far as it is known. */
		int shardCount();

		/**
		 * Makes this instance take part in owning shards, even if the application has no
		 * shard handler. Otherwise it would never deliver a message.
		 */
		void participate();

		/**
		 * Sends a notice to {@link MessageRuntime#onNotice} on the instance that owns a
		 * shard. The notice may get lost.
		 */
		void notifyOwner(String shardId, String notice);

	}

}
