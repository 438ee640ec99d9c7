package dev.sm.internal.storage.redis;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.storage.CallerReadFuture;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeRecord;
import dev.sm.storage.NodeStorage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Blocking reads on the caller's thread return what the shared connection would.
 */
@Timeout(90)
class DirectReadsTests {

	private final RedisServerFixture server = RedisServerFixture.start();

	private final Guard guard = new Guard();

	private NodeStorage node = node(this.server.url(), null);

	@AfterEach
	void close() {
		this.node.close();
		this.server.close();
	}

	@Test
	void valuesOfAllSizesArrive() {
		for (String value : List.of("", "\r\n$-1\r\n", "x".repeat(16 * 1024 - 9), "y".repeat(100_000),
				"z".repeat(2_000_000))) {
			put("k", value);
			assertThat(values(direct("k"))).containsExactly(value);
			assertThat(values(direct("k", "absent", "k"))).containsExactly(value, null, value);
		}
	}

	@Test
	void passwordAndDatabaseAreThoseOfTheNode() {
		this.server.execute("SET", "k", "of database 0");
		this.server.execute("CONFIG", "SET", "requirepass", "secret");
		this.node.close();
		this.node = node(this.server.url() + "/3", "secret");
		put("k", "of database 3");
		assertThat(values(direct("k"))).containsExactly("of database 3");
	}

	@Test
	void errorIsThatOfTheSharedConnection() {
		this.server.execute("LPUSH", "list", "a");
		CompletableFuture<List<byte[]>> read = direct("list");
		assertThatException().isThrownBy(() -> values(read))
			.withCauseInstanceOf(NodeCommandException.class)
			.withMessageContaining("WRONGTYPE");
	}

	@Test
	void lateResponseIsNotTakenForThatOfAnotherKey() {
		put("a", "1");
		put("b", "2");
		values(direct("a"));
		this.server.pause();
		CompletableFuture<List<byte[]>> late = read("a");
		this.server.resume();
		assertThat(values(late)).containsExactly("1");
		assertThat(values(direct("b"))).containsExactly("2");
	}

	@Test
	void migrationCanFindAndRefuseTheConnection() {
		Awaitility.await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
			values(direct("k"));
			assertThat(
					this.server.execute("CLIENT", "LIST").lines().filter((line) -> line.contains("name=sm:orders:a ")))
				.hasSize(2);
		});
		assertThat(this.guard.asked).hasValueGreaterThanOrEqualTo(2);
		this.guard.refuses = true;
		this.server.execute("CLIENT", "KILL", "TYPE", "normal");
		assertThatException().isThrownBy(() -> values(read("k")));
	}

	/** Reads until the second connection is used. */
	private CompletableFuture<List<byte[]>> direct(String... keys) {
		while (!Thread.currentThread().isInterrupted()) {
			CompletableFuture<List<byte[]>> warm = read("absent");
			warm.join();
			CompletableFuture<List<byte[]>> read = (warm instanceof CallerReadFuture) ? read(keys) : warm;
			if (read instanceof CallerReadFuture) {
				return read;
			}
		}
		throw new AssertionError("the second connection was never used");
	}

	private CompletableFuture<List<byte[]>> read(String... keys) {
		CompletableFuture<List<byte[]>> read = this.node
			.executeBlocking(new NodeCommand.Get(Stream.of(keys).map(ReadSocketDriver::bytes).toList()))
			.toCompletableFuture();
		if (read instanceof CallerReadFuture<?> unread) {
			unread.read();
		}
		return read;
	}

	private static List<String> values(CompletableFuture<List<byte[]>> read) {
		return read.join()
			.stream()
			.map((value) -> (value != null) ? new String(value, StandardCharsets.UTF_8) : null)
			.toList();
	}

	private void put(String key, String value) {
		this.node.execute(NodeCommand.Put.of(ReadSocketDriver.bytes(key), ReadSocketDriver.bytes(value)))
			.toCompletableFuture()
			.join();
	}

	private NodeStorage node(String url, String password) {
		return new RedisNodeFactory()
			.create(new NodeConfig("n1", url, null, password, Duration.ofSeconds(30), null, this.guard));
	}

	private static final class Guard implements ConnectionGuard {

		private final AtomicInteger asked = new AtomicInteger();

		private volatile boolean refuses;

		@Override
		public String pool() {
			return "orders";
		}

		@Override
		public String connectionName() {
			return "sm:orders:a";
		}

		@Override
		public CompletionStage<Void> admit(Optional<NodeRecord> record) {
			this.asked.incrementAndGet();
			return this.refuses ? CompletableFuture.failedFuture(new IllegalStateException("behind"))
					: CompletableFuture.completedFuture(null);
		}

	}

}
