package dev.sm.internal.operations.metrics;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.message.table.InboxStatus.Backlog;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

/**
 * Gauges of inboxes. Those of the backlog are read in the background, so that a scrape
 * never waits for the database. One instance reads them for all, and the others report
 * NaN. Thread-safe.
 */
public final class InboxMetrics {

	private static final Duration INTERVAL = Duration.ofSeconds(15);

	/** After this, a value would only hide that the database does not answer. */
	private static final Duration MAX_AGE = Duration.ofMinutes(1);

	private final Map<String, Reading> readings = new ConcurrentHashMap<>();

	private final Function<String, Backlog> backlogs;

	private final ToIntFunction<String> busyWorkers;

	private final BooleanSupplier counts;

	private final BackgroundScheduler scheduler;

	/**
	 * @param counts whether it is this instance that reads the backlogs now
	 */
	public InboxMetrics(BooleanSupplier counts, Function<String, Backlog> backlogs, ToIntFunction<String> busyWorkers,
			BackgroundScheduler scheduler) {
		this.counts = counts;
		this.backlogs = backlogs;
		this.busyWorkers = busyWorkers;
		this.scheduler = scheduler;
	}

	/** Registers the gauges of some inboxes, and begins to read them. */
	public void bindTo(MeterRegistry registry, Set<String> inboxes) {
		for (String inbox : inboxes) {
			gauge("sm.inbox.due", inbox, Backlog::due)
				.description("Messages and timers that are due, and not handled yet")
				.register(registry);
			gauge("sm.inbox.failing", inbox, Backlog::failing)
				.description("Messages and timers whose listener has thrown")
				.register(registry);
			gauge("sm.inbox.oldest.age", inbox, (backlog) -> backlog.oldest().toMillis() / 1000.0).baseUnit("seconds")
				.description("How long the oldest message or timer has been due")
				.register(registry);
			Gauge.builder("sm.inbox.workers.busy", () -> this.busyWorkers.applyAsInt(inbox))
				.tag("inbox", inbox)
				.description("Workers of this instance that are delivering messages or timers")
				.register(registry);
			Runnable read = () -> {
				if (this.counts.getAsBoolean()) {
					this.readings.put(inbox, new Reading(this.backlogs.apply(inbox), this.scheduler.nanoTime()));
				}
				else {
					this.readings.remove(inbox);
				}
			};
			this.scheduler.execute(read);
			this.scheduler.repeat(INTERVAL, read);
		}
	}

	private Gauge.Builder<?> gauge(String name, String inbox, ToDoubleFunction<Backlog> value) {
		return Gauge.builder(name, () -> {
			Reading last = this.readings.get(inbox);
			return (last != null && this.scheduler.nanoTime() - last.readAtNanos() <= MAX_AGE.toNanos())
					? value.applyAsDouble(last.backlog()) : Double.NaN;
		}).tag("inbox", inbox);
	}

	private record Reading(Backlog backlog, long readAtNanos) {
	}

}
