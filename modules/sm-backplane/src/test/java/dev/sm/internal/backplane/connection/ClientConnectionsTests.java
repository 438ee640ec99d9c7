package dev.sm.internal.backplane.connection;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

import dev.sm.backplane.ClientConnection;
import dev.sm.backplane.CommandOutcomeUnknownException;
import dev.sm.backplane.NotConnectedException;
import dev.sm.internal.backplane.connection.Cluster.Node;
import dev.sm.internal.backplane.connection.Cluster.Port;
import dev.sm.internal.concurrent.Futures;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

/** Commands are given at A, devices are connected to B, and C is a bystander. */
@Timeout(60)
class ClientConnectionsTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private final Cluster cluster = new Cluster();

	private final Node a = this.cluster.start("a");

	private final Node b = this.cluster.start("b");

	private final Node c = this.cluster.start("c");

	@BeforeEach
	void sync() {
		List.of(this.a, this.b, this.c).forEach((node) -> node.connections.keys());
	}

	@AfterEach
	void close() {
		this.cluster.close();
	}

	@Test
	void aDeviceIsReachedRightAfterItHasConnected() throws Exception {
		for (int i = 0; i < 200; i++) {
			Device device = new Device(List.of(this.a, this.b, this.c).get(i % 3), "d");
			CompletableFuture<String> answer = ask("d", "1");
			device.expect("1").answer("1", "grün ⚡");
			assertThat(answer.get()).isEqualTo("grün ⚡");
			device.connection.close();
		}
	}

	@Test
	void aCommandForAnAbsentDeviceFailsImmediatelyAsNotConnected() {
		assertNotWritten(ask("d", "1"), "is not connected.");
	}

	@Test
	void onlyTheConnectionThatWasAskedCanAnswer() throws Exception {
		Device old = connect(this.b, "d");
		Device device = connect(this.b, "d");
		Device other = connect(this.b, "other");
		CompletableFuture<String> answer = ask("d", "1");
		CompletableFuture<String> otherAnswer = ask("other", "1");
		device.expect("1").answer(null, "no id");
		device.connection.answer("2", "another id");
		old.connection.answer("1", "old");
		other.expect("1").answer("1", "other");
		device.connection.answer("1", "right");
		assertThat(answer.get()).isEqualTo("right");
		assertThat(otherAnswer.get()).isEqualTo("other");
	}

	@Test
	void anAnswerCountsDuringTheWriteButNotBeforeIt() throws Exception {
		Device device = connect(this.a, "d").stopReading();
		CompletableFuture<String> first = ask("d", "1");
		CompletableFuture<String> second = ask("d", "2");
		device.expect("1").answer("1", "quick");
		device.connection.answer("2", "guessed");
		assertThat(first.get()).isEqualTo("quick");
		device.reading.countDown();
		device.expect("2").answer("2", "real");
		assertThat(second.get()).isEqualTo("real");
	}

	@Test
	void theNewestOpenConnectionGetsTheCommands() throws Exception {
		Device first = connect(this.b, "d");
		Device second = connect(this.a, "d");
		Device third = connect(this.c, "d");
		assertReaches(this.a, third);
		assertReaches(this.b, third);
		assertReaches(this.cluster.start("late"), third);
		first.connection.close();
		assertReaches(this.a, third);
		third.connection.close();
		assertReaches(this.b, second);
	}

	@Test
	void aLateCloseLeavesTheNewConnection() throws Exception {
		Device old = connect(this.b, "d");
		Device device = connect(this.b, "d");
		old.connection.close();
		old.connection.close();
		assertReaches(this.a, device);
		assertThat(this.b.connections.count()).isOne();
	}

	@Test
	void aDelayedAnnouncementDoesNotMakeAConnectionNewer() throws Exception {
		this.a.freeze();
		new Device(this.b, "d");
		await().until(() -> !this.a.held.isEmpty());
		Device device = new Device(this.a, "d");
		this.cluster.advance(TIMEOUT);
		this.a.thaw();
		sync();
		assertReaches(this.a, device);
	}

	@Test
	void anInstanceThatWasFrozenCatchesUpFirst() throws Exception {
		connect(this.a, "d");
		this.a.freeze();
		Device device = new Device(this.b, "d");
		this.cluster.jump(Duration.ofSeconds(5));
		ask("d", "1");
		this.a.thaw();
		device.expect("1");
	}

	@Test
	void aFrozenBystanderAndAFrozenStoreDelayNoCommand() throws Exception {
		this.cluster.advance(TIMEOUT);
		this.c.freeze();
		this.a.session = null;
		this.b.session = null;
		assertReaches(this.a, new Device(this.b, "d"));
	}

	@Test
	void aNewInstanceDoesWithoutAFrozenBystander() throws Exception {
		Device device = connect(this.b, "d");
		this.c.freeze();
		Node late = this.cluster.start("late");
		CompletableFuture<Void> absent = late.connections.send("absent", "text");
		this.cluster.advance(Duration.ofSeconds(2));
		assertReaches(late, device);
		assertNotWritten(absent, "any instance that has answered");
	}

	@Test
	void commandsKeepTheirOrder() throws Exception {
		Device device = new Device(this.b, "d");
		List<String> texts = IntStream.range(0, 3000).mapToObj(Integer::toString).toList();
		Futures.each(texts, (text) -> this.a.connections.send("d", text)).get();
		assertThat(List.copyOf(device.texts)).isEqualTo(texts);
	}

	@Test
	void aCloseEndsWrittenCommandsAndPassesOnTheOthers() throws Exception {
		Device old = connect(this.b, "d").stopReading();
		CompletableFuture<String> written = ask("d", "1");
		ask("d", "2");
		ask("d", "3");
		old.expect("1");
		Device device = connect(this.c, "d");
		// the result "not written" arrives twice
		AtomicBoolean lost = new AtomicBoolean();
		this.a.losesReply = (envelope) -> !envelope.results().isEmpty() && !lost.getAndSet(true);
		old.connection.close();
		assertUnknown(written, "has closed");
		device.expect("2");
		device.expect("3");
		sync();
		assertReaches(this.a, device);
	}

	@Test
	void blockedSocketsAndCallbacksHoldUpNobodyElse() throws Exception {
		for (int i = 0; i < 50; i++) {
			Device device = new Device(this.b, "blocked" + i).stopReading();
			ask(device.key, "1").thenAccept(ThrowingConsumer.of((answer) -> device.reading.await()));
			device.expect("1").answer("1", "ok");
		}
		assertReaches(this.a, connect(this.b, "d"));
	}

	@Test
	void aDeviceThatStopsReadingHasABoundedQueueWhichExpires() throws Exception {
		Device device = connect(this.b, "d").stopReading();
		ask("d", "1");
		device.expect("1");
		String large = "x".repeat(ClientCommand.MAX_TEXT_LENGTH);
		List<CompletableFuture<Void>> queued = IntStream.range(0, 3)
			.mapToObj((i) -> this.b.connections.send("d", large))
			.toList();
		assertNotWritten(this.a.connections.send("d", large), "too many");
		this.cluster.advance(Duration.ofSeconds(30));
		queued.forEach((each) -> assertNotWritten(each, "time is up"));
		device.reading.countDown();
		assertReaches(this.a, device);
		this.a.connections.send("d", large).get();
	}

	@Test
	void anUnreachableHolderHasABoundedQueueWhichExpires() throws Exception {
		List<Device> devices = IntStream.range(0, 32).mapToObj((i) -> connect(this.b, "d" + i)).toList();
		this.b.port = Port.CLOSED;
		String large = "x".repeat(ClientCommand.MAX_TEXT_LENGTH);
		List<CompletableFuture<Void>> sent = devices.stream()
			.map((each) -> this.a.connections.send(each.key, large))
			.toList();
		assertNotWritten(sent.get(31), "too many commands wait for the instance 'b'");
		this.cluster.advance(Duration.ofSeconds(30));
		assertNotWritten(sent.get(30), "not reached in time");
		this.b.port = Port.OPEN;
		assertReaches(this.a, devices.get(30));
	}

	@Test
	void aThawedHolderWritesNoExpiredCommand() throws Exception {
		Device device = connect(this.b, "d");
		this.a.connections.keys();
		assertReaches(this.a, device);
		this.b.freeze();
		CompletableFuture<String> answer = ask("d", "1");
		await().until(() -> !this.b.held.isEmpty());
		this.cluster.advance(TIMEOUT);
		assertUnknown(answer, "time is up");
		this.b.thaw();
		assertReaches(this.a, device);
	}

	@Test
	void aCommandIsNotRepeatedAfterALostReply() throws Exception {
		Device device = connect(this.b, "d");
		this.b.losesReply = (envelope) -> !envelope.attempts().isEmpty();
		assertUnknown(ask("d", "1"), "did not reply");
		device.expect("1").answer("1", "late");
		this.b.losesReply = (envelope) -> false;
		assertReaches(this.a, device);
	}

	@Test
	void aCommandThatThePortRefusesIsSentAgain() throws Exception {
		Device device = connect(this.b, "d");
		this.b.port = Port.REFUSING;
		ask("d", "1");
		await().until(() -> this.b.refusals.get() > 0);
		this.b.port = Port.OPEN;
		device.expect("1");
	}

	@Test
	void aKilledHolderLeavesOnlySentCommandsUnknown() throws Exception {
		Device device = connect(this.b, "d");
		CompletableFuture<String> sent = ask("d", "1");
		device.expect("1");
		this.b.port = Port.CLOSED;
		CompletableFuture<String> unsent = ask("d", "2");
		this.b.unlist();
		assertUnknown(sent, "'b' has left");
		assertNotWritten(unsent, "not connected");
		assertThat(this.a.connections.keys()).isEmpty();
	}

	@Test
	@Tag("full")
	void aFailedWriteFailsTheWebRequestThatGaveTheCommand() throws Exception {
		this.b.connections.open("broken", (text) -> {
			throw new IOException("Broken pipe");
		});
		RouterFunction<ServerResponse> route = RouterFunctions.route().POST("/", (request) -> {
			this.a.connections.send("broken", "text").join();
			return ServerResponse.ok().build();
		}).build();
		assertThat(MockMvcTester.create(MockMvcBuilders.routerFunctions(route).build()).post().uri("/")).hasStatus(502);
	}

	@Test
	void aStopEndsCommandsAndKeepsConnectionsForTheNextStart() throws Exception {
		Device device = connect(this.b, "d");
		Device other = connect(this.b, "other");
		CompletableFuture<String> answer = ask("d", "1");
		device.expect("1");
		this.b.connections.stop();
		assertUnknown(answer, "has stopped");
		assertNotWritten(this.b.connections.send("d", "text"), "has stopped");
		other.connection.close();
		this.b.start();
		assertThat(this.a.connections.keys()).containsExactly("d");
		assertReaches(this.a, device);
	}

	@Test
	void theListFailsWithoutAnInstanceOrTheStore() {
		this.c.freeze();
		assertListFails("the instance 'c'");
		this.c.thaw();
		this.a.session = null;
		assertListFails("the coordination store");
	}

	@Test
	void theListWaitsUntilAKilledBystanderHasLeft() throws Exception {
		connect(this.a, "here");
		connect(this.b, "there");
		this.c.freeze();
		CompletableFuture<Set<String>> keys = this.cluster.async(this.a.connections::keys);
		await().until(() -> !this.c.held.isEmpty());
		this.c.unlist();
		assertThat(keys.get()).containsExactlyInAnyOrder("here", "there");
	}

	@Test
	void anInstanceThatReturnsTellsItsConnectionsAgain() {
		connect(this.b, "d");
		this.b.unlist();
		assertThat(this.a.connections.keys()).isEmpty();
		this.b.list();
		assertThat(this.a.connections.keys()).containsExactly("d");
	}

	@Test
	void aCommandOutlastsTheLossOfAllSessions() throws Exception {
		Device device = connect(this.b, "d");
		CompletableFuture<String> answer = ask("d", "1");
		device.expect("1");
		this.a.session = "second";
		this.b.unlist();
		this.cluster.advance(Duration.ofSeconds(2));
		this.b.list();
		device.connection.answer("1", "ok");
		assertThat(answer.get()).isEqualTo("ok");
	}

	@Test
	void argumentsOutsideTheirRangeFailTheCaller() {
		assertThatIllegalArgumentException().isThrownBy(() -> new Device(this.a, "k".repeat(1001)));
		assertThatIllegalArgumentException().isThrownBy(() -> ask("d", "i".repeat(1001)));
		assertThatIllegalArgumentException().isThrownBy(() -> this.a.connections.ask("d", "1", "text", Duration.ZERO));
		assertThatIllegalArgumentException()
			.isThrownBy(() -> this.a.connections.send("d", "x".repeat(ClientCommand.MAX_TEXT_LENGTH + 1)));
	}

	@Test
	void anEnvelopeThatArrivesTwiceIsWrittenOnce() throws Exception {
		Device device = connect(this.b, "d");
		this.b.getsRequestsTwice = true;
		assertReaches(this.a, device);
		ask("d", "next");
		device.expect("next");
	}

	@Test
	void aStoppedInstanceWritesNoCommandThatItRefuses() throws Exception {
		Device device = connect(this.a, "d");
		this.a.connections.stop();
		assertNotWritten(this.a.connections.send("d", "refused"), "has stopped");
		this.a.start();
		assertReaches(this.a, device);
	}

	/** Returns a device that all instances know of. */
	private Device connect(Node at, String key) {
		Device device = new Device(at, key);
		sync();
		return device;
	}

	private CompletableFuture<String> ask(String key, String id) {
		return this.a.connections.ask(key, id, id, TIMEOUT);
	}

	private void assertListFails(String reason) {
		CompletableFuture<Set<String>> keys = this.cluster.async(this.a.connections::keys);
		await().until(() -> {
			this.cluster.advance(Duration.ofSeconds(5));
			return keys.isDone();
		});
		assertFails(keys, IllegalStateException.class, reason);
	}

	/** Also shows that the device has got nothing else before. */
	private static void assertReaches(Node from, Device device) throws Exception {
		from.connections.send(device.key, "probe").get();
		assertThat(device.texts.poll()).isEqualTo("probe");
	}

	private static void assertNotWritten(CompletableFuture<?> future, String reason) {
		assertFails(future, NotConnectedException.class, reason);
	}

	private static void assertUnknown(CompletableFuture<?> future, String reason) {
		assertFails(future, CommandOutcomeUnknownException.class, reason);
	}

	private static void assertFails(CompletableFuture<?> future, Class<?> type, String reason) {
		assertThatThrownBy(future::get).cause().isInstanceOf(type).hasMessageContaining(reason);
	}

	private final class Device {

		private final BlockingQueue<String> texts = new LinkedBlockingQueue<>();

		private final String key;

		private final ClientConnection connection;

		private volatile CountDownLatch reading = new CountDownLatch(0);

		Device(Node at, String key) {
			ClientConnectionsTests.this.cluster.advance(Duration.ofMillis(1));
			this.key = key;
			this.connection = at.connections.open(key, (text) -> {
				this.texts.add(text);
				this.reading.await();
			});
		}

		Device stopReading() {
			this.reading = new CountDownLatch(1);
			return this;
		}

		ClientConnection expect(String text) throws InterruptedException {
			assertThat(this.texts.take()).isEqualTo(text);
			return this.connection;
		}

	}

}
