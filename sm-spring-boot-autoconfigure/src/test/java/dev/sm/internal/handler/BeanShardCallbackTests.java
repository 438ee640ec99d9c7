package dev.sm.internal.handler;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardScheduled;
import dev.sm.internal.ownership.RunLog;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.shard.Shard;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * What lives between the add and the drop of a shard, on real threads.
 */
@Timeout(30)
class BeanShardCallbackTests {

	private static final Shard SHARD = new HeldShard();

	private final SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler();

	@AfterEach
	void close() {
		this.scheduler.close();
	}

	@Test
	void whatAddReturnsIsStartedAndStoppedBeforeTheDrop() throws Exception {
		Containers.EVENTS.clear();
		ShardCallback callback = callback(Containers.class, Duration.ofSeconds(5));
		callback.add(SHARD, null);
		assertThat(Containers.EVENTS).containsExactly("add", "start a", "start b");
		callback.drop(SHARD);
		assertThat(Containers.EVENTS).containsExactly("add", "start a", "start b", "stop b", "destroy b", "stop a",
				"destroy a", "close", "drop");
	}

	@Test
	void whatIsStartedStopsWhenTheNextCannotStart() {
		Containers.EVENTS.clear();
		ShardCallback callback = callback(Broken.class, Duration.ofSeconds(5));
		assertThatIllegalStateException().isThrownBy(() -> callback.add(SHARD, null)).withMessage("no broker");
		assertThat(Containers.EVENTS).containsExactly("start a", "start broken", "destroy c", "destroy broken",
				"stop a", "destroy a");
	}

	@Test
	void shardIsDroppedThoughItsLastSnapshotFails() throws Exception {
		ShardCallback callback = callback(BrokenSnapshot.class, Duration.ofSeconds(5));
		callback.add(SHARD, null);
		assertThatIllegalStateException().isThrownBy(() -> callback.drop(SHARD)).withMessage("not serializable");
		assertThat(BrokenSnapshot.dropped).isTrue();
	}

	@Test
	void runsNeverOverlapAndEndBeforeTheDrop() throws Exception {
		Slow.reset();
		ShardCallback callback = callback(Slow.class, Duration.ofSeconds(20));
		callback.add(SHARD, null);
		assertThat(Slow.started.await(20, TimeUnit.SECONDS)).isTrue();
		CompletableFuture<Void> dropped = CompletableFuture.runAsync(() -> release(callback));
		assertThat(dropped).isNotDone();
		assertThat(Slow.DROPPED).isFalse();
		Slow.go.countDown();
		dropped.get(20, TimeUnit.SECONDS);
		assertThat(Slow.DROPPED).isTrue();
		assertThat(Slow.MOST.get()).isEqualTo(1);
		assertThat(Slow.interrupted).isFalse();
	}

	@Test
	void runThatTakesTooLongIsInterrupted() throws Exception {
		Slow.reset();
		ShardCallback callback = callback(Slow.class, Duration.ofMillis(50));
		callback.add(SHARD, null);
		assertThat(Slow.started.await(20, TimeUnit.SECONDS)).isTrue();
		callback.drop(SHARD);
		assertThat(Slow.interrupted).isTrue();
		assertThat(Slow.DROPPED).isTrue();
	}

	private static void release(ShardCallback callback) {
		try {
			callback.drop(SHARD);
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	private ShardCallback callback(Class<?> handler, Duration stopTimeout) {
		try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(handler)) {
			return ShardHandlers
				.of(context, "orders",
						(service) -> new Scheduling(this.scheduler, ObservationRegistry.NOOP, new NoLog(), stopTimeout),
						TestHandlers.states())
				.callbacks()
				.get("orders");
		}
	}

	@ShardHandler
	static class Containers {

		static final List<String> EVENTS = new CopyOnWriteArrayList<>();

		@OnShardAdd
		List<Object> add(Shard shard) {
			EVENTS.add("add");
			AutoCloseable connection = () -> EVENTS.add("close");
			return List.of(connection, new Container("a", false), new Container("b", false));
		}

		@OnShardDrop
		void drop() {
			EVENTS.add("drop");
		}

	}

	@ShardHandler
	static class Broken {

		@OnShardAdd
		List<Container> add(Shard shard) {
			return List.of(new Container("a", false), new Container("broken", true), new Container("c", false));
		}

	}

	/** Like the listener containers of Kafka, RabbitMQ and JMS. */
	static final class Container implements SmartLifecycle, DisposableBean {

		private final String name;

		private final boolean broken;

		private boolean running;

		Container(String name, boolean broken) {
			this.name = name;
			this.broken = broken;
		}

		@Override
		public void start() {
			Containers.EVENTS.add("start " + this.name);
			if (this.broken) {
				throw new IllegalStateException("no broker");
			}
			this.running = true;
		}

		@Override
		public void stop() {
			Containers.EVENTS.add("stop " + this.name);
			this.running = false;
		}

		@Override
		public boolean isRunning() {
			return this.running;
		}

		@Override
		public void destroy() {
			Containers.EVENTS.add("destroy " + this.name);
		}

	}

	@ShardHandler
	static class Slow {

		static volatile CountDownLatch started = new CountDownLatch(1);

		static final AtomicInteger MOST = new AtomicInteger();

		private static final AtomicInteger RUNNING = new AtomicInteger();

		static final AtomicBoolean DROPPED = new AtomicBoolean();

		static volatile CountDownLatch go = new CountDownLatch(1);

		static volatile boolean interrupted;

		static void reset() {
			started = new CountDownLatch(1);
			go = new CountDownLatch(1);
			interrupted = false;
			DROPPED.set(false);
		}

		@ShardScheduled(fixedRate = 1, initialDelay = 0)
		void run(String shard) {
			MOST.accumulateAndGet(RUNNING.incrementAndGet(), Math::max);
			started.countDown();
			try {
				go.await();
			}
			catch (InterruptedException ex) {
				interrupted = true;
			}
			finally {
				RUNNING.decrementAndGet();
			}
		}

		@OnShardDrop
		void drop() {
			DROPPED.set(RUNNING.get() == 0);
		}

	}

	private record HeldShard() implements Shard {

		@Override
		public String id() {
			return "7";
		}

		@Override
		public String service() {
			return "orders";
		}

		@Override
		public @Nullable String task() {
			return null;
		}

		@Override
		public long epoch() {
			return 1;
		}

		@Override
		public boolean held() {
			return true;
		}

	}

	/** For runs that no cron expression decides. */
	private static final class NoLog implements RunLog {

		@Override
		public @Nullable Entry read(Shard shard, String task) {
			return null;
		}

		@Override
		public void write(Shard shard, String task, Entry entry) {
		}

	}

	@ShardHandler
	static class BrokenSnapshot {

		static volatile boolean dropped;

		@OnShardSnapshot
		String snapshot(Shard shard) {
			throw new IllegalStateException("not serializable");
		}

		@OnShardDrop
		void drop(Shard shard) {
			dropped = true;
		}

	}

}
