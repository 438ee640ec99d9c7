package dev.sm.internal.state;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.SessionWitness;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.Tenure;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.shard.Shard;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.util.FileSystemUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

/**
 * Which copy of a state a new owner gets, and when it reports a loss.
 */
@Timeout(60)
class StateCopiesTests {

	private static final String LARGE = "x".repeat(100_000);

	private final LocalCoordinationStore coordination = LocalCoordinationStore.shared(UUID.randomUUID().toString());

	private final List<Instance> instances = new ArrayList<>();

	/** Never cleaned by JUnit, because a save may still be under way. */
	@TempDir(cleanup = CleanupMode.NEVER)
	Path directory;

	private @Nullable StateStore store;

	private String prefix = "/sm";

	private long epoch;

	@AfterEach
	void close() {
		this.instances.forEach(Instance::crash);
		this.coordination.close();
		FileSystemUtils.deleteRecursively(this.directory.toFile());
	}

	@Test
	void addThatDoesNotCountIsRepeatedWithTheSameStateAndPassesItOn() throws Exception {
		Instance a = new Instance();
		Instance b = new Instance();
		Instance c = new Instance();
		a.add(null);
		byte[] handed = a.drop(LARGE);
		Owned late = new Owned(++this.epoch, false);
		assertThat(text(b.states.take(late, handed))).isEqualTo(LARGE);
		b.states.taken(late, handed, true);
		a.crash();
		assertThat(text(b.states.take(late, handed))).isEqualTo(LARGE);
		assertThat(c.add(b.states.passOn(late))).isEqualTo(LARGE);
		assertThat(c.losses()).isEmpty();
		b.states.awaitTaken(Duration.ofSeconds(30));
		assertThat(b.losses()).isEmpty();
	}

	@Test
	void stateOfALostSessionIsUsedAgainOrGoesToTheNextOwner() throws Exception {
		Instance a = new Instance();
		Instance b = new Instance();
		a.add(null);
		a.expire("first");
		assertThat(a.add(null)).isEqualTo("first");
		a.expire("second");
		assertThat(b.add(null)).isEqualTo("second");
		b.expire(LARGE);
		assertThat(a.add(null)).isEqualTo(LARGE);
		assertThat(a.losses()).isEmpty();
		assertThat(b.losses()).isEmpty();
	}

	// https://github.com/hazelcast/hazelcast/issues/25347
	@Test
	void newcomerThatMayNotAskTheLastOwnerReportsTheLoss() throws Exception {
		Instance a = new Instance();
		a.add(null);
		a.expire("kept");
		Instance b = new Instance();
		b.states.trust(new SessionWitness() {

			@Override
			public boolean isConfirmed(String sessionId) {
				return false;
			}

		}, () -> "newcomer");
		assertThat(b.add(null)).isNull();
		assertThat(b.losses()).singleElement().asString().contains("without a state");
		assertThat(b.states.report().losses("orders")).isOne();
		assertThat(b.states.report().hasRecentLoss()).isTrue();
	}

	@Test
	void keptStateIsNotUsedAfterAnotherOwner() throws Exception {
		Instance a = new Instance();
		Instance b = new Instance();
		a.add(null);
		a.expire("old");
		a.crash();
		assertThat(b.add(null)).isNull();
		assertThat(b.losses()).hasSize(1);
		b.crash();
		assertThat(a.add(null)).isNull();
		assertThat(a.losses()).hasSize(1);
	}

	@Test
	void ownerThatKnowsOfNoOtherMakesTheKeeperReportTheLoss() throws Exception {
		Instance a = new Instance();
		a.add(null);
		a.expire("old");
		this.prefix = "/cleared";
		Instance b = new Instance();
		b.add(null);
		a.states.recordOwnersIn(this.coordination, this.prefix);
		assertThat(a.add(b.drop("new"))).isEqualTo("new");
		assertThat(a.losses()).singleElement().asString().contains("has lost its data");
	}

	@Test
	void emptyStateAndNoStateReplaceAnOlderOne() throws Exception {
		this.store = new DirectoryStates(this.directory);
		Instance a = new Instance();
		a.add(null);
		for (String state : new String[] { "old", "", "old", null }) {
			a.expire(state);
			a.crash();
			a = new Instance();
			assertThat(a.add(null)).isEqualTo(state);
			assertThat(a.losses()).isEmpty();
		}
	}

	@Test
	void crashAfterALoadGivesThatStateAndALossEvenIfTheCoordinationStoreForgets() throws Exception {
		this.store = new DirectoryStates(this.directory);
		Instance a = new Instance();
		a.add(null);
		a.expire("saved");
		for (int crashes = 0; crashes < 2; crashes++) {
			this.prefix = "/start" + crashes;
			Instance next = new Instance();
			assertThat(next.add(null)).isEqualTo("saved");
			assertThat(next.losses()).hasSize(crashes);
		}
	}

	@Test
	void crashAfterAHandoffBringsBackNoEarlierState() throws Exception {
		this.store = new DirectoryStates(this.directory);
		Instance a = new Instance();
		Instance b = new Instance();
		a.add(null);
		a.states.repository().put(a.shard, buffer("old"));
		b.add(a.drop("handed"));
		Awaitility.await()
			.atMost(Duration.ofSeconds(30))
			.ignoreExceptions()
			.until(() -> b.states.repository().has(b.shard, buffer("handed").checksum()));
		b.crash();
		assertThat(a.add(null)).isEqualTo("handed");
		assertThat(a.losses()).singleElement().asString().contains("earlier state");
	}

	// https://github.com/akka/akka-core/issues/21842
	@ParameterizedTest
	@ValueSource(ints = { 0, 50_000 })
	void damagedStateIsALoss(int length) throws Exception {
		this.store = new DirectoryStates(this.directory);
		Instance a = new Instance();
		a.add(null);
		a.expire(LARGE);
		try (Stream<Path> files = Files.walk(this.directory)) {
			Path file = files.filter(Files::isRegularFile).findAny().orElseThrow();
			Files.writeString(file, Files.readString(file).substring(0, length));
		}
		this.prefix = "/restart";
		Instance b = new Instance();
		assertThat(b.add(null)).isNull();
		assertThat(b.losses()).singleElement().asString().contains("damaged");
	}

	@Test
	void lateSnapshotDoesNotReplaceTheLastState() throws Exception {
		this.store = new DirectoryStates(this.directory);
		Instance a = new Instance();
		a.add(null);
		a.expire("last");
		a.states.repository().put(a.shard, buffer("snapshot"));
		a.crash();
		assertThat(new Instance().add(null)).isEqualTo("last");
	}

	// https://github.com/akka/akka-core/issues/23751
	@Test
	void stopWaitsUntilTheNextOwnerHasAStateThatCameLate() throws Exception {
		String next = ServiceKeys.of(this.prefix, "orders").participant("b");
		this.coordination.commit(Transaction.builder().put(next, "b").build()).toCompletableFuture().get();
		Instance a = new Instance();
		Instance b = new Instance();
		a.add(null);
		a.expire("late");
		Thread stop = new Thread(() -> a.states.awaitTaken(Duration.ofSeconds(30)));
		stop.start();
		Awaitility.await().until(() -> !stop.isAlive() || stop.getState() == Thread.State.TIMED_WAITING);
		assertThat(b.add(null)).isEqualTo("late");
		stop.join();
		assertThat(a.losses()).isEmpty();
	}

	@Test
	void removedShardStartsAnew() throws Exception {
		this.store = new DirectoryStates(this.directory);
		Instance a = new Instance();
		a.shard = new Owned(++this.epoch, true);
		a.add(a.shard, null);
		a.states.repository().put(a.shard, buffer("snapshot"));
		assertThat(a.drop(LARGE)).isNull();
		assertThat(a.add(null)).isNull();
		assertThat(a.losses()).isEmpty();
	}

	@Test
	void earlierOwnerCannotAddAfterALaterOne() throws Exception {
		Instance a = new Instance();
		Owned early = new Owned(++this.epoch, false);
		a.states.take(early, null);
		new Instance().add(null);
		assertThatIOException().isThrownBy(() -> a.states.taken(early, null, true))
			.withMessageContaining("later owner");
	}

	@Test
	void stopWithoutAStateStoreIsALossUnlessThereIsNoState() throws Exception {
		for (String state : new String[] { null, "state" }) {
			Instance a = new Instance();
			a.add(null);
			a.expire(state);
			a.states.awaitTaken(Duration.ofSeconds(30));
			a.crash();
			assertThat(a.losses()).hasSize((state != null) ? 1 : 0);
		}
		Instance next = new Instance();
		next.add(null);
		assertThat(next.losses()).hasSize(1);
	}

	@Test
	@Tag("full")
	void ownerThatNeverDropsIsAwaitedOnlyForAWhile() throws Exception {
		new Instance().add(null);
		Instance b = new Instance();
		assertThat(b.add(null)).isNull();
		assertThat(b.losses()).hasSize(1);
	}

	@Test
	void removedShardStartsAnewAlthoughTheStateStoreFailed() throws Exception {
		Path place = this.directory.resolve("states");
		this.store = new DirectoryStates(place);
		Instance a = new Instance();
		a.shard = new Owned(++this.epoch, true);
		a.add(a.shard, null);
		a.states.repository().put(a.shard, buffer("snapshot"));
		Path away = Files.move(place, this.directory.resolve("away"));
		Files.createFile(place);
		assertThat(a.drop("last")).isNull();
		Files.move(away, place, StandardCopyOption.REPLACE_EXISTING);
		assertThat(new Instance().add(null)).isNull();
	}

	@Test
	void removedShardStartsAnewAlthoughItsAddFailed() throws Exception {
		this.store = new DirectoryStates(this.directory);
		Instance a = new Instance();
		a.states.repository().put(new Owned(++this.epoch, false), buffer("snapshot"));
		Owned removed = new Owned(++this.epoch, true);
		a.states.take(removed, null);
		a.states.passOn(removed);
		assertThat(a.add(null)).isNull();
	}

	@Test
	void directoryThatCannotBeReadIsNotEmpty() throws Exception {
		Path broken = Files.createSymbolicLink(this.directory.resolve("loop"), Path.of("loop"));
		this.store = new DirectoryStates(broken);
		assertThatIOException().isThrownBy(() -> new Instance().add(null));
	}

	private static @Nullable StateBuffer buffer(@Nullable String text) throws IOException {
		return (text != null) ? ShardStatesTests.buffer(text.getBytes(StandardCharsets.UTF_8)) : null;
	}

	private static @Nullable String text(@Nullable StateBuffer state) throws IOException {
		return (state != null) ? new String(state.open(0).readAllBytes(), StandardCharsets.UTF_8) : null;
	}

	/** Instance that does with one shard what a handler's callback does. */
	private final class Instance {

		private final ShardStates states = StateFaultsTests.states(StateCopiesTests.this.store);

		private final StateServer server = new StateServer(this.states, () -> "127.0.0.1");

		private Owned shard = new Owned(0, false);

		private boolean crashed;

		Instance() {
			this.states.recordOwnersIn(StateCopiesTests.this.coordination, StateCopiesTests.this.prefix);
			URI address = this.server.get();
			this.states.serveAt(() -> address);
			this.states.offers().open("orders", (id, download) -> new byte[0]);
			StateCopiesTests.this.instances.add(this);
		}

		@Nullable String add(byte @Nullable [] handed) throws Exception {
			this.shard = new Owned(++StateCopiesTests.this.epoch, false);
			return add(this.shard, handed);
		}

		@Nullable String add(Owned shard, byte @Nullable [] handed) throws Exception {
			String state = text(this.states.take(shard, handed));
			this.states.taken(shard, handed, true);
			shard.acceptance().complete(true);
			return state;
		}

		byte @Nullable [] drop(@Nullable String state) throws IOException {
			return this.states.handOver(this.shard, buffer(state));
		}

		void expire(@Nullable String state) throws Exception {
			this.states.keep(this.shard, drop(state));
		}

		void crash() {
			if (!this.crashed) {
				this.crashed = true;
				this.server.close();
			}
		}

		List<?> losses() {
			return (List<?>) this.states.report().details().get("lostStates");
		}

	}

	private record Owned(long epoch, boolean isRemoved,
			CompletableFuture<Boolean> acceptance) implements Shard, Tenure {

		Owned(long epoch, boolean isRemoved) {
			this(epoch, isRemoved, new CompletableFuture<>());
		}

		@Override
		public String service() {
			return "orders";
		}

		@Override
		public String id() {
			return "7";
		}

		@Override
		public @Nullable String task() {
			return null;
		}

		@Override
		public boolean held() {
			return true;
		}

	}

}
