package dev.sm.internal.operations.event;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import dev.sm.coordination.CoordinationStore;
import dev.sm.event.ShardEvent;
import dev.sm.event.SmEvent;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

class OwnershipEventsTests {

	private final BlockingQueue<SmEvent> published = new LinkedBlockingQueue<>();

	private final AsyncEventPublisher publisher = new AsyncEventPublisher(List.of(this.published::add));

	private final CoordinationStore store = LocalCoordinationStore.shared("events-" + UUID.randomUUID());

	private final ShardingRuntime runtime = new ShardingRuntime(this.store, TestSettings.participant("/sm", "p1"),
			List.of(), Runnable::run);

	private final OwnershipEvents events = new OwnershipEvents(this.runtime, this.publisher,
			new Timeline(() -> 0, Duration.ofSeconds(10)), List.of());

	private Shard shard = TestShard.held("7");

	@AfterEach
	void close() {
		this.publisher.close();
		this.runtime.close();
		this.store.close();
	}

	@Test
	void failedAddAndItsDropPublishNothing() throws Exception {
		assertThatIllegalStateException().isThrownBy(() -> this.events.intercept(Event.ADD, this.shard, () -> {
			throw new IllegalStateException("offline");
		}));
		succeed(Event.DROP);
		this.shard = TestShard.held("8");
		succeed(Event.ADD);
		assertThat(nextEvent()).returns("8", ShardEvent::shard).returns(ShardEvent.Kind.ACQUIRED, ShardEvent::kind);
	}

	private void succeed(Event event) throws Exception {
		this.events.intercept(event, this.shard, () -> {
		});
	}

	private ShardEvent nextEvent() throws InterruptedException {
		return (ShardEvent) this.published.poll(20, TimeUnit.SECONDS);
	}

}
