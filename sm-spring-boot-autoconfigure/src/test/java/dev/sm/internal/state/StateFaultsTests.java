package dev.sm.internal.state;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import com.sun.net.httpserver.HttpServer;
import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.Shard;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assumptions.assumeThat;

/**
 * Whole states or none, whatever fails: an owner, a disk, the state store.
 */
@Timeout(60)
class StateFaultsTests {

	private static final Shard SHARD = TestShard.held("7");

	private static final byte[] STATE = ShardStatesTests.bytes(3_000_000);

	private final Store store = new Store();

	@Test
	void storeThatFailsForAMomentIsTriedAgain() throws Exception {
		ShardStates last = states(this.store);
		byte[] handed = last.handOver(SHARD, ShardStatesTests.buffer(STATE));
		this.store.failures.set(3);
		last.keep(SHARD, handed);
		last.awaitTaken(Duration.ofSeconds(30));
		assertThat(read(states(this.store).take(SHARD, null))).isEqualTo(STATE);
	}

	@Test
	@Tag("full")
	void stoppingInstanceTriesAgainToo() throws Exception {
		ShardStates last = states(this.store);
		last.handOver(SHARD, ShardStatesTests.buffer(STATE));
		this.store.failures.set(3);
		last.awaitTaken(Duration.ofSeconds(10));
		assertThat(read(states(this.store).take(SHARD, null))).isEqualTo(STATE);
	}

	/** Once the time is over, the port closes, and the others look in the store. */
	@Test
	@Tag("full")
	void statesThatOthersReadSlowlyAreSavedInTime() throws Exception {
		ShardStates last = states(this.store);
		StateBuffer state = ShardStatesTests.buffer(STATE);
		last.handOver(SHARD, state);
		Thread reader = new Thread(() -> {
			try {
				while (true) {
					state.open(0).read();
					LockSupport.parkNanos(20_000_000);
				}
			}
			catch (IOException ex) {
				// it was deleted
			}
		});
		reader.start();
		Instant deadline = Instant.now().plusSeconds(6);
		last.awaitTaken(Duration.ofSeconds(6));
		reader.join();
		assertThat(this.store.saved).isBefore(deadline);
	}

	@Test
	@Tag("full")
	void ownerThatFailsDuringTheTransferLeavesItsSnapshot() throws Exception {
		byte[] snapshot = ShardStatesTests.bytes(200_000);
		ShardStates last = states(this.store);
		last.repository().put(SHARD, ShardStatesTests.buffer(snapshot));
		HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
		AtomicInteger requests = new AtomicInteger();
		server.createContext("/", (request) -> {
			StateRequests.Response response = new StateRequests(last).respond(request.getRequestMethod(),
					request.getRequestHeaders().getFirst("Authorization"), request.getRequestURI().getQuery());
			request.sendResponseHeaders(response.status(), response.body().length);
			request.getResponseBody().write(response.body());
			request.close();
			if (requests.incrementAndGet() == 3) {
				server.stop(0);
			}
		});
		server.start();
		last.serveAt(() -> URI.create("http://127.0.0.1:" + server.getAddress().getPort() + "/"));
		byte[] handed = last.handOver(SHARD, ShardStatesTests.buffer(STATE));
		assertThat(read(states(this.store).take(SHARD, handed))).isEqualTo(snapshot);
		assertThat(requests).hasValue(3);
	}

	@Test
	void onlyTheChangesAreDownloadedAfterTheDrop() throws Exception {
		ShardStates owner = states(this.store);
		ShardStates next = states(this.store);
		try (StateServer server = new StateServer(owner, () -> "127.0.0.1")) {
			owner.serveAt(server::get);
			StateBuffer state = ShardStatesTests.buffer(STATE);
			StateReference offer = StateReference.decode(owner.offer(SHARD, state));
			StateParts parts = StateParts.afterSnapshot(state);
			state.write(new byte[] { 1, 2, 3 });
			parts.finish();
			StateBuffer snapshot = next.download(SHARD, offer);
			assertThat(read(snapshot)).isEqualTo(STATE);
			byte[] handed = owner.handOver(SHARD, state);
			assertThat(next.take(SHARD, handed)).isSameAs(snapshot);
			for (ShardStates any : List.of(next, states(this.store))) {
				StateParts taken = StateParts.of(any.take(SHARD, handed));
				assertThat(taken.snapshot().readAllBytes()).isEqualTo(STATE);
				assertThat(taken.changes().readAllBytes()).containsExactly(1, 2, 3);
			}
		}
	}

	@Test
	void stateThatEndsLikeChangesStaysWhole() throws Exception {
		StateBuffer state = ShardStatesTests.buffer(STATE);
		StateParts parts = StateParts.afterSnapshot(state);
		state.write(1);
		parts.finish();
		byte[] tricky = read(state);
		StateBuffer handlers = new StateBuffer();
		StateParts begun = StateParts.afterSnapshot(handlers);
		handlers.write(tricky);
		begun.afterHandler(true).finish();
		assertThat(StateParts.of(handlers).handler()).hasBinaryContent(tricky);
		assertThat(StateParts.of(handlers).changes()).isEmpty();
	}

	/** The next owner may confirm the transfer while this one saves the state. */
	@Test
	void stateThatIsDeletedWhileItIsReadHasNoEarlyEnd() throws Exception {
		StateBuffer state = ShardStatesTests.buffer(STATE);
		InputStream source = state.open(0);
		source.readNBytes(1_000_000);
		state.delete();
		assertThatIOException().isThrownBy(source::readAllBytes);
	}

	@Test
	void stateStaysInMemoryWithoutADisk(@TempDir Path directory) throws Exception {
		staysWhole(new StateBuffer(directory.resolve("missing")));
	}

	@Test
	@Tag("full")
	void fullDisksLeaveStatesWhole(@TempDir Path directory) throws Exception {
		assumeThat(run("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", directory.toString())).isZero();
		try {
			staysWhole(new StateBuffer(directory));
			DirectoryStates store = new DirectoryStates(directory);
			store.put(SHARD, new ByteArrayInputStream(STATE, 0, 100_000));
			assertThatIOException().isThrownBy(() -> store.put(SHARD, new ByteArrayInputStream(STATE)));
			try (InputStream repository = store.get(SHARD); Stream<Path> files = Files.walk(directory)) {
				assertThat(repository.readAllBytes()).isEqualTo(Arrays.copyOf(STATE, 100_000));
				assertThat(files.filter(Files::isRegularFile)).hasSize(1);
			}
		}
		finally {
			run("umount", directory.toString());
		}
	}

	@Test
	void stateThatAnOwnerStartsWithIsSavedWhenTheStoreIsBack() throws Exception {
		ShardStates next = states(this.store);
		byte[] handed = { 1 };
		next.take(SHARD, handed);
		this.store.failures.set(2);
		next.taken(SHARD, handed, true);
		Awaitility.await().until(() -> this.store.state != null);
	}

	@Test
	void arrayThatChangesWhileItIsWrittenFitsItsChecksum() throws Exception {
		byte[] live = STATE.clone();
		StateBuffer state = new StateBuffer();
		CompletableFuture<Void> written = CompletableFuture.runAsync(() -> state.write(live, 0, live.length));
		while (!written.isDone()) {
			live[live.length / 2]++;
		}
		assertThat(state.checksum()).isEqualTo(ShardStatesTests.buffer(read(state)).checksum());
	}

	/** A snapshot may go on after its timeout. */
	@Test
	void deletedStateTakesNoMoreBytes() throws Exception {
		StateBuffer state = ShardStatesTests.buffer(STATE);
		state.delete();
		state.write(STATE);
		assertThat(state.length()).isLessThanOrEqualTo(STATE.length);
	}

	private static int run(String... command) throws Exception {
		try {
			return new ProcessBuilder(command).redirectErrorStream(true)
				.redirectOutput(ProcessBuilder.Redirect.DISCARD)
				.start()
				.waitFor();
		}
		catch (IOException ex) {
			return -1;
		}
	}

	private static void staysWhole(StateBuffer state) throws IOException {
		for (int at = 0; at < STATE.length; at += 300_000) {
			state.write(STATE, at, 300_000);
		}
		assertThat(state.length()).isEqualTo(STATE.length);
		assertThat(read(state)).isEqualTo(STATE);
		assertThat(state.open(2_000_000).readAllBytes()).isEqualTo(Arrays.copyOfRange(STATE, 2_000_000, STATE.length));
		state.delete();
	}

	static ShardStates states(@Nullable StateStore store) {
		return new ShardStates(() -> HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build(),
				new StateRepository(() -> store, Duration.ZERO));
	}

	private static byte[] read(StateBuffer state) throws IOException {
		return state.open(0).readAllBytes();
	}

	/** Fails a given number of times. */
	private static final class Store implements StateStore {

		private final AtomicInteger failures = new AtomicInteger();

		private volatile byte @Nullable [] state;

		private volatile Instant saved = Instant.MAX;

		@Override
		public void put(Shard shard, InputStream state) throws IOException {
			if (this.failures.getAndDecrement() > 0) {
				throw new IOException("the store is away");
			}
			this.state = state.readAllBytes();
			this.saved = Instant.now();
		}

		@Override
		public @Nullable InputStream get(Shard shard) {
			return (this.state != null) ? new ByteArrayInputStream(this.state) : null;
		}

	}

}
