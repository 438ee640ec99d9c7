package dev.sm.internal.handler;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.annotation.Async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/**
 * What lives between the add and the drop of a shard.
 */
@Timeout(30)
class BeanShardCallbackTests {

	private static final Shard SHARD = TestShard.held("7");

	@Test
	void whatAddReturnsIsStartedAndStoppedBeforeTheDrop() throws Exception {
		Containers.EVENTS.clear();
		ShardCallback callback = callback(Containers.class);
		callback.add(SHARD);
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
		assertThatIllegalStateException().isThrownBy(() -> callback.add(SHARD)).withMessage("no broker");
		assertThat(Containers.EVENTS).containsExactly("start a", "start broken", "destroy c", "destroy broken",
				"stop a", "destroy a");
	}

	@Test
	void shardThatWasNeitherPreparedNorAddedIsNotDropped() throws Exception {
		Containers.EVENTS.clear();
		callback(Containers.class).discard(SHARD);
		assertThat(Containers.EVENTS).isEmpty();
	}

	/** The shard would move while its drop is still running. */
	@ParameterizedTest
	@ValueSource(classes = { AsyncMethod.class, AsyncClass.class })
	void asynchronousDropIsRefused(Class<?> handler) {
		assertThatExceptionOfType(InvalidShardHandlerException.class).isThrownBy(() -> callback(handler))
			.withMessageContaining("must not be @Async");
	}

	private ShardCallback callback(Class<?> handler) {
		try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(handler)) {
			return ShardHandlers.of(context.getBeanFactory(), "orders").callbacks().get("orders");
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

	@ShardHandler
	static class AsyncMethod {

		@Async
		@OnShardDrop
		void drop() {
		}

	}

	@Async
	@ShardHandler
	static class AsyncClass {

		@OnShardDrop
		void drop() {
		}

	}

}
