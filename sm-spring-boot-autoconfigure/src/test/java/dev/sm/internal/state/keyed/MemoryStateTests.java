package dev.sm.internal.state.keyed;

import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.stream.IntStream;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.state.StateBuffer;
import dev.sm.internal.state.StateParts;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** Keyed state in memory, beside a handler with a state of its own. */
@Timeout(60)
@SmTest(value = MemoryStateTests.Handler.class, shards = 1, participants = 1)
class MemoryStateTests {

	@Test
	void allStatesMoveTogetherAndKeysKeepTheirCharacters(SimulatedCluster cluster) {
		List<String> keys = List.of("", "a", "A", "a ", "\u0000", "\ud800", "\ud801", "k".repeat(70_000));
		keys.forEach((key) -> counts(cluster, "p1").update(key, (none) -> keys.indexOf(key)));
		states(cluster, "p1").inMemory("texts", String.class).update("a", (none) -> "");
		handOver(cluster, "p1", "p2");
		handOver(cluster, "p2", "p3");
		keys.forEach((key) -> assertThat(counts(cluster, "p3").get(key)).isEqualTo(keys.indexOf(key)));
		assertThat(states(cluster, "p3").inMemory("texts", String.class).get("a")).isEmpty();
		assertThat(handler(cluster, "p3").owners).containsEntry("0", "+++");
		assertThat(counts(cluster, "p3").get("adds")).isEqualTo(3);
		assertThat(counts(cluster, "p3").get("drops")).isEqualTo(2);
		assertThatThrownBy(() -> counts(cluster, "p1").get("a")).isInstanceOf(ShardNotHeldException.class);
	}

	// https://github.com/dotnet/orleans/issues/3563
	@Test
	void aDropUsesTheValuesAfterALostSessionToo(SimulatedCluster cluster) {
		cluster.storeAway(true);
		cluster.advance(Duration.ofSeconds(30));
		assertThatThrownBy(() -> counts(cluster, "p1").get("drops")).isInstanceOf(ShardNotHeldException.class);
		cluster.storeAway(false);
		cluster.advance(Duration.ofSeconds(30));
		assertThat(counts(cluster, "p1").get("drops")).isEqualTo(1);
		assertThat(handler(cluster, "p1").owners).containsEntry("0", "++");
	}

	@Test
	void aHandlerThatFailsLosesNoKeyedState(SimulatedCluster cluster) {
		counts(cluster, "p1").update("a", (none) -> 7);
		cluster.allowFailures();
		handler(cluster, "p1").failsToDrop = true;
		cluster.start("p2").bean(Handler.class).failingAdds = 1;
		cluster.drain("p1");
		cluster.advance(Duration.ofSeconds(30));
		assertThat(counts(cluster, "p2").get("a")).isEqualTo(7);
		assertThat(counts(cluster, "p2").get("adds")).isEqualTo(2);
		assertThat(handler(cluster, "p2").owners).containsEntry("0", "+");
	}

	@Test
	void anUpdateThatFailsChangesNothing(SimulatedCluster cluster) {
		KeyedState<Box> boxes = states(cluster, "p1").inMemory("boxes", Box.class);
		Box first = boxes.update("a", (none) -> new Box(new ArrayList<>(List.of("one"))));
		assertThatIllegalStateException().isThrownBy(() -> boxes.update("a", (box) -> {
			box.things().add("two");
			throw new IllegalStateException("refused");
		})).withMessage("refused");
		assertThatIllegalArgumentException()
			.isThrownBy(() -> boxes.update("a", (box) -> new Box(List.of(new StringBuilder(), BigDecimal.ONE))));
		assertThatIllegalStateException()
			.isThrownBy(() -> boxes.update("a", (box) -> boxes.update("a", (same) -> null)))
			.withMessageContaining("its own key");
		assertThat(boxes.update("b", (none) -> boxes.update("a", (box) -> box))).isEqualTo(first);
	}

	// https://github.com/dotnet/orleans/issues/2452
	@Test
	void aValueThatCannotBeReadStaysUntilItIsRemoved(SimulatedCluster cluster) {
		states(cluster, "p1").inMemory("flags", Integer.class).update("a", (none) -> 2);
		handOver(cluster, "p1", "p2");
		KeyedState<Boolean> flags = states(cluster, "p2").inMemory("flags", Boolean.class);
		assertThatIllegalArgumentException().isThrownBy(() -> flags.update("a", (old) -> true));
		assertThatIllegalArgumentException().isThrownBy(() -> flags.get("a"));
		flags.remove("a");
		assertThat(flags.get("a")).isNull();
		assertThatThrownBy(() -> counts(cluster, "p1").remove("a")).isInstanceOf(ShardNotHeldException.class);
	}

	@Test
	void updatesOfAKeyRunOneAtATime(SimulatedCluster cluster) {
		KeyedState<Integer> counts = counts(cluster, "p1");
		IntStream.range(0, 4)
			.mapToObj((thread) -> async(() -> IntStream.range(0, 500).forEach((each) -> increment(counts, "a"))))
			.toList()
			.forEach(CompletableFuture::join);
		assertThat(counts.get("a")).isEqualTo(2000);
	}

	@Test
	void aDeadlockFailsOneOfItsUpdates(SimulatedCluster cluster) {
		KeyedState<Integer> counts = counts(cluster, "p1");
		CyclicBarrier both = new CyclicBarrier(2);
		List<CompletableFuture<String>> outcomes = List.of("ab", "ba")
			.stream()
			.map((keys) -> async(() -> counts.update(keys.substring(0, 1), (none) -> {
				meet(both);
				return increment(counts, keys.substring(1));
			})).handle((done, ex) -> (ex != null) ? ex.getMessage() : "done"))
			.toList();
		assertThat(outcomes.stream().map(CompletableFuture::join)).containsOnlyOnce("done")
			.anyMatch((outcome) -> outcome.contains("wait for each other"));
	}

	@Test
	void aNameHasOneMeaning(SimulatedCluster cluster) {
		KeyedStates states = states(cluster, "p1");
		assertThat(states.inMemory("counts", int.class)).isSameAs(counts(cluster, "p1"));
		assertThatIllegalArgumentException().isThrownBy(() -> states.inMemory("counts", Long.class))
			.withMessageContaining("another name");
		assertThatIllegalArgumentException().isThrownBy(() -> states.inMemory("a b", Long.class));
	}

	@Test
	void whatChangesDuringASnapshotFollowsItAndSplitsByKey() throws IOException {
		KeyedEntries entries = new KeyedEntries();
		List.of("a", "b", "c").forEach((key) -> entries.put("s", key, new byte[100_000], () -> true));
		StateBuffer state = new StateBuffer();
		entries.writeSnapshot(new OutputStream() {
			@Override
			public void write(int b) {
				throw new UnsupportedOperationException();
			}

			@Override
			public void write(byte[] bytes, int offset, int count) {
				state.write(bytes, offset, count);
				entries.put("s", "a", null, () -> true);
				entries.put("s", "b", new byte[1], () -> true);
			}
		});
		StateParts parts = StateParts.afterSnapshot(state);
		entries.writeChanges(state);
		assertThat(state.length() - parts.snapshotEnd()).isLessThan(100);
		parts.finish();

		StateBuffer kept = new StateBuffer();
		KeyedEntries.split(state, (key) -> key.equals("c") ? OutputStream.nullOutputStream() : kept);
		StateParts.afterSnapshot(kept).finish();
		KeyedEntries read = new KeyedEntries();
		read.read(StateParts.of(kept).snapshot());
		assertThat(read.get("s", "a")).isNull();
		assertThat(read.get("s", "b")).hasSize(1);
		assertThat(read.get("s", "c")).isNull();
		state.delete();
		kept.delete();
	}

	@Test
	@Timeout(20)
	void keysWithEqualHashCodesStayFast() {
		KeyedEntries entries = new KeyedEntries();
		for (int bits = 1 << 17; bits < 1 << 18; bits++) {
			entries.put("s", Integer.toBinaryString(bits).replace("0", "Aa").replace("1", "BB"), new byte[1],
					() -> true);
		}
		assertThat(entries.bytes()).isEqualTo(1 << 17);
	}

	private static void handOver(SimulatedCluster cluster, String from, String to) {
		cluster.start(to);
		cluster.settle();
		cluster.drain(from);
		cluster.settle();
	}

	private static Handler handler(SimulatedCluster cluster, String participant) {
		return cluster.participant(participant).bean(Handler.class);
	}

	private static KeyedStates states(SimulatedCluster cluster, String participant) {
		return cluster.participant(participant).bean(KeyedStates.class);
	}

	private static KeyedState<Integer> counts(SimulatedCluster cluster, String participant) {
		return handler(cluster, participant).counts;
	}

	private static Integer increment(KeyedState<Integer> counts, String key) {
		return counts.update(key, (count) -> (count != null) ? count + 1 : 1);
	}

	private static CompletableFuture<Void> async(Runnable task) {
		return CompletableFuture.runAsync(task, (each) -> new Thread(each).start());
	}

	private static void meet(CyclicBarrier barrier) {
		try {
			barrier.await();
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	record Box(List<Object> things) {
	}

	@ShardHandler
	static class Handler {

		final Map<String, String> owners = new ConcurrentHashMap<>();

		final KeyedState<Integer> counts;

		int failingAdds;

		boolean failsToDrop;

		Handler(KeyedStates states) {
			this.counts = states.inMemory("counts", Integer.class);
		}

		@OnShardAdd
		void add(Shard shard, @Nullable String state) {
			increment(this.counts, "adds");
			if (this.failingAdds-- > 0) {
				throw new IllegalStateException("not yet");
			}
			this.owners.put(shard.id(), ((state != null) ? state : "") + "+");
		}

		@OnShardDrop
		String drop(Shard shard) {
			increment(this.counts, "drops");
			if (this.failsToDrop) {
				throw new IllegalStateException("broken");
			}
			return this.owners.remove(shard.id());
		}

	}

}
