package dev.sm.internal.operations.event;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.event.ShardEvent;
import dev.sm.event.SmEvent;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Observer of all services, which publishes their events as this instance sees them. It
 * also keeps the {@link Timeline}, and logs its entries. Thread-safe.
 */
public final class OwnershipEvents implements ShardLifecycleInterceptor {

	private static final Logger logger = LoggerFactory.getLogger(OwnershipEvents.class);

	private static final Duration SETTLE_CHECK_INTERVAL = Duration.ofMillis(500);

	private final String participantId;

	private final Map<String, ShardManager> services;

	private final AsyncEventPublisher events;

	private final Timeline timeline;

	private final HeldCounts held = new HeldCounts();

	private final Map<String, ServiceChanges> changes = new TreeMap<>();

	private final List<HandoffListener> listeners;

	private final AtomicBoolean settleScheduled = new AtomicBoolean();

	/**
	 * @param events publishes the events, and runs slow tasks
	 * @param listeners receive the observations of this instance while it is the
	 * controller
	 */
	public OwnershipEvents(ShardingRuntime runtime, AsyncEventPublisher events, Timeline timeline,
			List<HandoffListener> listeners) {
		this.participantId = runtime.participantId();
		this.services = runtime.managers();
		this.events = events;
		this.timeline = timeline;
		this.listeners = List.copyOf(listeners);
	}

	/**
	 * Notes that the managers may have new data. Returns immediately; another thread
	 * finds out what has changed.
	 */
	public void onChange() {
		Map<String, ServiceDescription> known = new LinkedHashMap<>();
		this.services.forEach((name, manager) -> manager.known().ifPresent((one) -> known.put(name, one)));
		if (!known.isEmpty()) {
			this.events.execute(() -> known.values().forEach(this::compare), Duration.ZERO);
		}
	}

	private void compare(ServiceDescription known) {
		ServiceChanges changes = this.changes.computeIfAbsent(known.service(),
				(service) -> new ServiceChanges(this.participantId));
		List<SmEvent> events = changes.advanceTo(known);
		List<Long> gapsMillis = this.timeline.observe(events, changes, known);
		if (this.participantId.equals(known.controller())) {
			this.listeners.forEach(
					(listener) -> gapsMillis.forEach((gapMillis) -> listener.handedOver(known.service(), gapMillis)));
		}
		events.forEach(this.events::publish);
		settle();
	}

	private void settle() {
		for (TimelineEntry entry : this.timeline.settle()) {
			if (isLoggedHere(entry.service())) {
				log(entry);
				if (entry.kind() == TimelineEntry.Kind.LOSS) {
					this.listeners.forEach((listener) -> listener.lost(entry.service()));
				}
			}
		}
		this.held.takeMessages(System.currentTimeMillis()).forEach(logger::info);
		if (this.timeline.isBusy() || this.held.isBusy()) {
			settleLater();
		}
	}

	private void settleLater() {
		if (this.settleScheduled.compareAndSet(false, true)) {
			this.events.execute(() -> {
				this.settleScheduled.set(false);
				settle();
			}, SETTLE_CHECK_INTERVAL);
		}
	}

	/**
	 * Whether this instance logs the events of a whole service, which only its controller
	 * does.
	 */
	private boolean isLoggedHere(String service) {
		ShardManager manager = this.services.get(service);
		return manager != null && manager.controller().filter(this.participantId::equals).isPresent();
	}

	private static void log(TimelineEntry entry) {
		boolean warn = entry.level() != TimelineEntry.Level.INFO && entry.until() == 0;
		String details = entry.text().isEmpty() ? "" : ". " + entry.text();
		logger.atLevel(warn ? Level.WARN : Level.INFO)
			.log("Service '{}': {}{}", entry.service(), entry.title(), details);
	}

	/** Publishes an event after a shard was added, and after such a shard was dropped. */
	@Override
	public void intercept(Event event, Shard shard, Call call) throws Exception {
		try {
			call.proceed();
			if (event == Event.ADD) {
				publish(shard, ShardEvent.Kind.ACQUIRED, "");
			}
			else if (event == Event.DROP) {
				publish(shard, ShardEvent.Kind.RELEASED, "");
			}
		}
		catch (Exception ex) {
			if (event == Event.DROP) {
				// it counts as dropped all the same
				publish(shard, ShardEvent.Kind.RELEASED, String.valueOf(ex));
			}
			throw ex;
		}
	}

	private void publish(Shard shard, ShardEvent.Kind kind, String reason) {
		if (kind == ShardEvent.Kind.RELEASED && !this.held.holds(shard.service(), shard.id())) {
			return;
		}
		ShardEvent event = new ShardEvent(shard.service(), shard.id(), shard.epoch(), kind, reason);
		this.held.count(event, System.currentTimeMillis());
		this.events.publish(event);
		settleLater();
	}

}
