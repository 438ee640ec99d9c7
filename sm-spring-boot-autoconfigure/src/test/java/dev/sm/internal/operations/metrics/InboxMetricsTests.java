package dev.sm.internal.operations.metrics;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.concurrent.ManualScheduler;
import dev.sm.internal.message.table.InboxStatus.Backlog;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class InboxMetricsTests {

	private final MeterRegistry registry = new SimpleMeterRegistry();

	private final ManualScheduler scheduler = new ManualScheduler();

	private final AtomicInteger queries = new AtomicInteger();

	private boolean counts = true;

	private final InboxMetrics metrics = new InboxMetrics(() -> this.counts,
			(inbox) -> new Backlog(10 + this.queries.incrementAndGet(), 2, Duration.ofMillis(1500)), (inbox) -> 3,
			this.scheduler);

	@Test
	void instanceThatNoLongerCountsSendsNoQueryAndShowsOnlyItsWorkers() {
		this.metrics.bindTo(this.registry, Set.of("mails"));
		runTasks();
		this.counts = false;
		this.queries.set(0);
		runTasks();
		assertThat(this.queries).hasValue(0);
		assertThat(value("sm.inbox.due")).isNaN();
		assertThat(value("sm.inbox.workers.busy")).isEqualTo(3);
	}

	@Test
	void scrapeShowsTheLastReadingUntilThatIsTooOld() {
		this.metrics.bindTo(this.registry, Set.of("mails"));
		assertThat(value("sm.inbox.due")).isNaN();
		assertThat(this.queries).hasValue(0);
		runTasks();
		assertThat(value("sm.inbox.due")).isEqualTo(12);
		assertThat(value("sm.inbox.failing")).isEqualTo(2);
		assertThat(value("sm.inbox.oldest.age")).isEqualTo(1.5);
		this.scheduler.pauseFor(Duration.ofSeconds(61));
		assertThat(value("sm.inbox.due")).isNaN();
		assertThat(this.queries).hasValue(2);
	}

	@Test
	void nothingRunsWithoutInboxes() {
		this.metrics.bindTo(this.registry, Set.of());
		assertThat(this.scheduler.hasTasks()).isFalse();
	}

	private double value(String name) {
		return this.registry.get(name).tag("inbox", "mails").gauge().value();
	}

	private void runTasks() {
		this.scheduler.runFor(Duration.ZERO);
		this.scheduler.runPeriodicTasks();
	}

}
