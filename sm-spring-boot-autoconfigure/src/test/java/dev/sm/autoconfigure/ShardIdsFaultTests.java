package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests of a {@link ShardIds} method that fails, hangs, and returns bad ids. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class ShardIdsFaultTests {

	private final Rows rows = new Rows();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.service=faulty-ids", "sm.shards.refresh-interval=100ms")
		.withBean(Rows.class, () -> this.rows);

	@Test
	void isAskedAgainAfterAnErrorAndAHangThatIgnoresInterrupts() {
		Semaphore end = new Semaphore(0);
		this.rows.faults.add(() -> {
			throw new OutOfMemoryError("planted");
		});
		this.rows.faults.add(end::acquireUninterruptibly);
		this.rows.ids = () -> Stream.of("a", 17);
		try {
			this.runner.withPropertyValues("sm.shards.handler-timeout=1s")
				.run((context) -> awaitHeld(context.getBean(ShardManager.class), "a", "17"));
		}
		finally {
			end.release();
		}
	}

	@Test
	void badIdIsLoggedOnceAndHarmsNoOther(CapturedOutput output) {
		AtomicBoolean closed = new AtomicBoolean();
		this.rows.ids = () -> Stream.of("a", "b");
		this.runner.run((context) -> {
			ShardManager manager = context.getBean(ShardManager.class);
			awaitHeld(manager, "a", "b");
			this.rows.ids = () -> Stream
				.<Object>of(null, " ", "x".repeat(201), "\ud800", "a", "a", new byte[1], new Object(),
						ShardSpec.builder("b").task("\ud800").build(), "c", ShardSpec.builder("c").weight(2).build())
				.onClose(() -> closed.set(true));
			manager.refresh();
			manager.refresh();
			awaitHeld(manager, "a", "b", "c");
		});
		assertThat(closed).isTrue();
		assertThat(output.getAll()).containsOnlyOnce("null is not an id")
			.containsOnlyOnce("a byte[] has no text")
			.containsOnlyOnce("(was 'xxx")
			.containsOnlyOnce("the spec of shard 'b'")
			.containsOnlyOnce("a second, different spec of shard 'c'");
	}

	private static void awaitHeld(ShardManager manager, String... ids) {
		Awaitility.await()
			.atMost(Duration.ofSeconds(30))
			.untilAsserted(() -> assertThat(manager.held()).extracting(Shard::id).containsExactlyInAnyOrder(ids));
	}

	@ShardHandler
	static class Rows {

		private final Queue<Runnable> faults = new ConcurrentLinkedQueue<>();

		private volatile Supplier<Stream<?>> ids = Stream::empty;

		@ShardIds
		Stream<?> ids() {
			Runnable fault = this.faults.poll();
			if (fault != null) {
				fault.run();
			}
			return this.ids.get();
		}

	}

}
