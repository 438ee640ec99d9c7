package dev.sm.internal.handler;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.OnShardSnapshot;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateRepository;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.support.NoOpTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * What a drop returns, and what an add takes.
 */
class HandedOverStateTests {

	private static final byte[] STATE = "läuft".getBytes(StandardCharsets.UTF_8);

	private final List<String> calls = new ArrayList<>();

	@Test
	void textGoesFromDropToAdd() throws Exception {
		ShardCallback callback = callback(new Texts(this.calls));
		callback.add(ShardHandlersTests.SHARD, STATE);
		assertThat(callback.drop(ShardHandlersTests.SHARD)).endsWith(STATE);
		callback.add(ShardHandlersTests.SHARD, null);
		assertThat(this.calls).containsExactly("add 7 läuft", "add 7 null");
	}

	@Test
	void bytesGoFromDropToAdd() throws Exception {
		ShardCallback callback = callback(new Bytes(this.calls));
		callback.add(ShardHandlersTests.SHARD, STATE);
		assertThat(callback.drop(ShardHandlersTests.SHARD)).endsWith(STATE);
		assertThat(this.calls).containsExactly("add 7 6");
	}

	@Test
	void valuesGoFromDropToAdd() throws Exception {
		ShardCallback callback = callback(new Values(this.calls));
		callback.add(ShardHandlersTests.SHARD, null);
		callback.add(ShardHandlersTests.SHARD, callback.drop(ShardHandlersTests.SHARD));
		assertThat(this.calls).containsExactly("add null", "add {a=[Item[name=b]]}");
	}

	@Test
	void streamsGoFromDropToAdd() throws Exception {
		ShardCallback callback = callback(new Streams(this.calls));
		callback.add(ShardHandlersTests.SHARD, null);
		callback.add(ShardHandlersTests.SHARD, callback.drop(ShardHandlersTests.SHARD));
		assertThat(this.calls).containsExactly("add nothing", "add läuft");
	}

	@Test
	void anAddThatWantsNoneIsCalledAllTheSame() throws Exception {
		ShardCallback callback = callback(new Plain(this.calls));
		callback.add(ShardHandlersTests.SHARD, STATE);
		assertThat(callback.drop(ShardHandlersTests.SHARD)).isNull();
		assertThat(this.calls).containsExactly("add 7");
	}

	@Test
	void whatWasNeverAddedLeavesNothing() throws Exception {
		assertThat(callback(new Texts(this.calls)).drop(ShardHandlersTests.SHARD)).isNull();
	}

	@Test
	void whatCannotBeAStateIsRefused() {
		assertThatExceptionOfType(InvalidShardHandlerException.class).isThrownBy(() -> callback(new Futures()))
			.withMessageContaining("@OnShardDrop must return nothing, or the state for the next owner as a byte[]");
	}

	@Test
	void prepareMethodTakesNoState() {
		assertThatExceptionOfType(InvalidShardHandlerException.class).isThrownBy(() -> callback(new OnlyPrepares()))
			.withMessageContaining("KeyedStates.inMemory");
	}

	// https://github.com/apache/flink/pull/23938
	// https://github.com/apache/flink/pull/27276
	@Test
	void aStreamKnowsItsSizeAndMayBeEmpty() throws Exception {
		ShardCallback callback = callback(new Emptied(this.calls));
		callback.add(ShardHandlersTests.SHARD, STATE);
		callback.add(ShardHandlersTests.SHARD, callback.drop(ShardHandlersTests.SHARD));
		assertThat(this.calls).containsExactly("add 6", "add 0");
	}

	@Test
	void stateIsPassedOnAlthoughAddAndDropThrowErrors() throws Exception {
		ShardCallback callback = callback(new Broken());
		assertThatExceptionOfType(NoClassDefFoundError.class)
			.isThrownBy(() -> callback.add(ShardHandlersTests.SHARD, STATE));
		assertThat(callback.drop(ShardHandlersTests.SHARD)).endsWith(STATE);
	}

	@Test
	void aSnapshotIsWrittenBeforeTheDropAsTheTypeOfTheAdd() throws Exception {
		ShardCallback callback = callback(new Clearing(this.calls, new ArrayList<>(List.of(new Item("a")))));
		callback.add(ShardHandlersTests.SHARD, null);
		callback.add(ShardHandlersTests.SHARD, callback.drop(ShardHandlersTests.SHARD));
		assertThat(this.calls).containsExactly("add null", "add [Item[name=a]]");
	}

	@Test
	void typesThatDoNotFitFailTheStart() {
		assertThatExceptionOfType(InvalidShardHandlerException.class).isThrownBy(() -> callback(new Unfit()))
			.withMessageContaining("Declare the same type");
	}

	private static ShardCallback callback(Object handler) {
		try (GenericApplicationContext context = new GenericApplicationContext()) {
			context.getBeanFactory().registerSingleton("handler", handler);
			context.refresh();
			ShardStates states = new ShardStates(() -> {
				throw new IllegalStateException("nobody else is there");
			}, new StateRepository(() -> null, Duration.ZERO));
			return ShardHandlers.of(context, "orders", NoOpTaskScheduler::new, states).callbacks().get("orders");
		}
	}

	@ShardHandler
	record Emptied(List<String> calls) {

		@OnShardAdd
		void add(Shard shard, InputStream state) throws IOException {
			this.calls.add("add " + state.available());
		}

		@OnShardDrop
		void drop(Shard shard, OutputStream state) {
		}

	}

	@ShardHandler
	record Broken() {

		@OnShardAdd
		void add(Shard shard, String state) {
			throw new NoClassDefFoundError("Index");
		}

		@OnShardDrop
		String drop() {
			throw new NoClassDefFoundError("Index");
		}

	}

	@ShardHandler
	record Clearing(List<String> calls, List<Item> items) {

		@OnShardAdd
		void add(Shard shard, @Nullable List<Record> state) {
			this.calls.add("add " + state);
		}

		@OnShardSnapshot
		List<Item> snapshot() {
			return this.items;
		}

		@OnShardDrop
		void drop() {
			this.items.clear();
		}

	}

	@ShardHandler
	record Unfit() {

		@OnShardAdd
		void add(Shard shard, Optional<Item> state) {
		}

		@OnShardDrop
		Item drop() {
			return new Item("a");
		}

	}

	record Item(String name) {

	}

	@ShardHandler
	record Values(List<String> calls) {

		@OnShardAdd
		void add(Shard shard, @Nullable Map<String, List<Item>> state) {
			this.calls.add("add " + state);
		}

		@OnShardDrop
		Map<String, List<Item>> drop() {
			return Map.of("a", List.of(new Item("b")));
		}

	}

	@ShardHandler
	record Streams(List<String> calls) {

		@OnShardAdd
		void add(Shard shard, @Nullable InputStream state) throws IOException {
			this.calls
				.add("add " + ((state != null) ? new String(state.readAllBytes(), StandardCharsets.UTF_8) : "nothing"));
		}

		@OnShardDrop
		void drop(Shard shard, OutputStream state) throws IOException {
			try (Writer writer = new OutputStreamWriter(state, StandardCharsets.UTF_8)) {
				writer.write("läuft");
			}
		}

	}

	@ShardHandler
	record Texts(List<String> calls) {

		@OnShardAdd
		void add(Shard shard, @Nullable String state) {
			this.calls.add("add " + shard.id() + " " + state);
		}

		@OnShardDrop
		String drop() {
			return "läuft";
		}

	}

	@ShardHandler
	record Bytes(List<String> calls) {

		@OnShardAdd
		void add(String id, byte[] state) {
			this.calls.add("add " + id + " " + state.length);
		}

		@OnShardDrop
		byte[] drop() {
			return STATE;
		}

	}

	@ShardHandler
	record Plain(List<String> calls) {

		@OnShardAdd
		void add(String id) {
			this.calls.add("add " + id);
		}

		@OnShardDrop
		void drop() {
		}

	}

	@ShardHandler
	record Futures() {

		@OnShardDrop
		CompletableFuture<String> drop() {
			return CompletableFuture.completedFuture("late");
		}

	}

	@ShardHandler
	record OnlyPrepares() {

		@OnShardPrepare
		void prepare(Shard shard, String snapshot) {
		}

	}

}
