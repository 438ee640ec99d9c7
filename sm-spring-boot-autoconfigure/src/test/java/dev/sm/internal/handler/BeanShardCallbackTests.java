package dev.sm.internal.handler;

import java.io.InputStream;
import java.io.OutputStream;
import java.net.http.HttpClient;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.HandoffBlockedException;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateRepository;
import dev.sm.internal.state.StateStore;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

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
		ShardCallback callback = callback(Containers.class);
		callback.add(SHARD, null);
		assertThat(Containers.EVENTS).containsExactly("add", "start a", "start b");
		callback.drop(SHARD);
		assertThat(Containers.EVENTS).containsExactly("add", "start a", "start b", "stop b", "destroy b", "stop a",
				"destroy a", "close", "drop");
	}

	@Test
	void preparedShardThatIsNeverAddedIsDropped() throws Exception {
		Containers.EVENTS.clear();
		ShardCallback callback = callback(Prepared.class);
		Shard shard = new TestShard("orders", "7", 0, false);
		callback.prepare(shard);
		callback.discard(shard);
		assertThat(Containers.EVENTS).containsExactly("prepare", "drop at 0");
	}

	@Test
	void whatIsStartedStopsWhenTheNextCannotStart() {
		Containers.EVENTS.clear();
		ShardCallback callback = callback(Broken.class);
		assertThatIllegalStateException().isThrownBy(() -> callback.add(SHARD, null)).withMessage("no broker");
		assertThat(Containers.EVENTS).containsExactly("start a", "start broken", "destroy c", "destroy broken",
				"stop a", "destroy a");
	}

	@Test
	void shardIsDroppedThoughItsLastSnapshotFails() throws Exception {
		ShardCallback callback = callback(BrokenSnapshot.class);
		callback.add(SHARD, null);
		assertThatIllegalStateException().isThrownBy(() -> callback.drop(SHARD)).withMessage("not serializable");
		assertThat(BrokenSnapshot.dropped).isTrue();
	}

	@Test
	void plannedDropStartsAfterTheSnapshotInProgress() throws Exception {
		SlowSnapshot handler = new SlowSnapshot();
		ShardCallback callback = callback(handler, states(null));
		callback.add(SHARD, null);
		handler.stream.get();
		CompletableFuture<?> quiet = callback.quiesce(SHARD).toCompletableFuture();
		assertThat(quiet).isNotDone();
		handler.end.complete(() -> {
		});
		quiet.get();
		assertThat(callback.drop(SHARD)).isNotNull();
	}

	@Test
	void snapshotCannotWriteAfterItsTimeoutAndHealthNamesAnError() throws Exception {
		SlowSnapshot handler = new SlowSnapshot();
		ShardStates states = states(null);
		states.limitHandlers((service) -> Duration.ofMillis(100));
		callback(handler, states).add(SHARD, null);
		OutputStream stream = handler.stream.get();
		await().untilAsserted(() -> assertThatIOException().isThrownBy(() -> stream.write(1)));
		handler.end.complete(() -> {
			throw new StackOverflowError();
		});
		await().until(() -> states.details().toString().contains("fails with StackOverflowError"));
	}

	@Test
	void databaseThatFailsWithinAStateIsNoFailureOfTheHandler() {
		ShardCallback callback = callback(new SlowSnapshot(), states(new StateStore() {
			@Override
			public void put(Shard shard, InputStream state) {
			}

			@Override
			public InputStream get(Shard shard) {
				return new InputStream() {
					@Override
					public int read() {
						throw new CannotGetJdbcConnectionException("next piece", new SQLException("away"));
					}
				};
			}
		}));
		assertThatExceptionOfType(HandoffBlockedException.class).isThrownBy(() -> callback.receive(SHARD, null));
	}

	private static ShardStates states(@Nullable StateStore store) {
		return new ShardStates(HttpClient::newHttpClient, new StateRepository(() -> store, Duration.ofMillis(20)));
	}

	private ShardCallback callback(SlowSnapshot handler, ShardStates states) {
		try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
			context.registerBean(SlowSnapshot.class, () -> handler);
			context.refresh();
			return ShardHandlers.of(context, "orders", () -> this.scheduler, states).callbacks().get("orders");
		}
	}

	private ShardCallback callback(Class<?> handler) {
		try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(handler)) {
			return ShardHandlers.of(context, "orders", () -> this.scheduler, TestHandlers.states())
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
	static class SlowSnapshot {

		final CompletableFuture<OutputStream> stream = new CompletableFuture<>();

		final CompletableFuture<Runnable> end = new CompletableFuture<>();

		@OnShardAdd
		void add(Shard shard, @Nullable InputStream state) {
		}

		@OnShardSnapshot
		void snapshot(Shard shard, OutputStream state) {
			this.stream.complete(state);
			this.end.join().run();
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

	@ShardHandler
	static class BrokenSnapshot {

		static volatile boolean dropped;

		@OnShardAdd
		void add(Shard shard, String state) {
		}

		@OnShardSnapshot
		String snapshot(Shard shard) {
			throw new IllegalStateException("not serializable");
		}

		@OnShardDrop
		void drop(Shard shard) {
			dropped = true;
		}

	}

	@ShardHandler
	static class Prepared {

		@OnShardPrepare
		void prepare() {
			Containers.EVENTS.add("prepare");
		}

		@OnShardDrop
		void drop(Shard shard) {
			Containers.EVENTS.add("drop at " + shard.epoch());
		}

	}

}
