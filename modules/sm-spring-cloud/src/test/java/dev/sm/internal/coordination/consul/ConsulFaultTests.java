package dev.sm.internal.coordination.consul;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.ConsulServerFixture;
import dev.sm.fixture.PlantedProxy;
import dev.sm.fixture.TcpProxyFixture;
import dev.sm.testkit.StoreMirror;
import org.assertj.core.api.AbstractThrowableAssert;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** The store on a Consul with default limits, and what happens to a Consul. */
@Tag("full")
@Timeout(60)
class ConsulFaultTests {

	private final ConsulServerFixture server = ConsulServerFixture.shared();

	private final String token = this.server.storeToken();

	private final String root = "/sm/" + UUID.randomUUID();

	private final String folder = this.root + "/orders";

	private final String key = this.folder + "/k";

	private final List<CoordinationStore> stores = new ArrayList<>();

	private final CoordinationStore store = open(this.server.url(), this.token, Duration.ofSeconds(5));

	@AfterEach
	void close() {
		this.stores.forEach(CoordinationStore::close);
		this.server.delete("/kv" + this.root + "?recurse");
	}

	@Test
	void sessionIsNothingThatConsulEndsWithANode() {
		Session session = join(this.store.openSession(Duration.ofMinutes(1)));
		commit(Transaction.builder().put(this.key, "v", session.id()));
		assertThat(this.server.get("/session/list")).isEmpty();
	}

	@Test
	void refusalIsQuotedAndNeverLooksLikeAnEmptyStore() {
		commit(Transaction.builder().put(this.key, "v"));
		String unknown = UUID.randomUUID().toString();
		String denied = ConsulServerFixture.documented("consul-policy.hcl") + "key_prefix \"" + this.folder.substring(1)
				+ "\" { policy = \"deny\" }";
		Map.of(unknown, "ACL not found", this.server.token(""), "Permission denied", this.server.token(denied),
				"Permission denied", this.server.token("key_prefix \"sm/\" { policy = \"read\" }"), "Permission denied")
			.forEach((token, reason) -> {
				CoordinationStore refused = open(this.server.url(), token, Duration.ofSeconds(5));
				for (CompletionStage<?> request : List.of(refused.get(this.key), refused.list(this.folder),
						refused.commit(Transaction.builder().delete(this.key).build()))) {
					assertThatFailure(request).isInstanceOf(StoreAccessException.class)
						.hasMessageContainingAll(reason, "spring.cloud.consul.token")
						.hasMessageNotContaining(token);
				}
			});
		assertThatFailure(open(this.server.url().resolve("/wrong"), this.token, Duration.ofSeconds(5)).get(this.key))
			.isInstanceOf(StoreAccessException.class)
			.hasMessageContaining("'.path'");
	}

	@Test
	void largeTransactionIsCompressedOrNamesTheLimit() {
		String text = "shard\t17\n".repeat(Keys.MAX_VALUE_BYTES / 9);
		commit(Transaction.builder().put(this.key, text).put(this.key + 2, text).put(this.key + 3, text));
		assertThat(join(this.store.list(this.folder)).entries()).extracting(Entry::value)
			.containsExactly(text, text, text);
		byte[] noise = new byte[Keys.MAX_VALUE_BYTES / 4 * 3];
		new Random(1).nextBytes(noise);
		String value = Base64.getEncoder().encodeToString(noise);
		commit(Transaction.builder().put(this.key, value));
		assertThatFailure(this.store.commit(
				Transaction.builder().put(this.key, value).put(this.key + 2, value).put(this.key + 3, value).build()))
			.hasMessageContainingAll("413", "txn_max_req_len = 2097152");
	}

	@Test
	void sessionEndsWithMoreKeysThanATransactionTakesInMoreFoldersThanAReadTakes() {
		Session session = join(this.store.openSession(Duration.ofMinutes(1)));
		for (int folder = 0; folder < 35; folder++) {
			String prefix = this.folder + folder;
			commit(Transaction.builder().put(prefix + "/a", "", session.id()).put(prefix + "/b", "", session.id()));
			assertThat(join(this.store.list(prefix)).entries()).hasSize(2);
		}
		join(this.store.endSession(session.id()));
		assertThat(join(this.store.list(this.root)).entries()).isEmpty();
	}

	@Test
	void watchFollowsWhatSomebodyElseChangesAndRestores() {
		commit(Transaction.builder().put(this.key, "old").put(this.key + 2, "old"));
		byte[] snapshot = this.server.send("GET", "/snapshot", new byte[0]);
		try (StoreMirror mirror = new StoreMirror(this.store, this.folder).start()) {
			this.server.delete("/kv" + this.key + 2);
			awaitValues(mirror, "old");
			this.server.send("PUT", "/kv" + this.key, "edited".getBytes(StandardCharsets.UTF_8));
			awaitValues(mirror, "edited");
			this.server.send("PUT", "/snapshot", snapshot);
			commit(Transaction.builder().put(this.key + 3, "new"));
			awaitValues(mirror, "old", "old", "new");
			assertThat(mirror.gaps()).isPositive();
			this.server.delete("/kv" + this.root + "?recurse");
			awaitValues(mirror);
			assertThat(mirror.faults()).isEmpty();
		}
	}

	// https://github.com/hashicorp/consul/issues/5131
	@Test
	void restoreEndsTheSessionEvenIfLaterWritesHideIt() {
		Session session = join(this.store.openSession(Duration.ofMinutes(1)));
		commit(Transaction.builder().put(this.key, "old"));
		byte[] snapshot = this.server.send("GET", "/snapshot", new byte[0]);
		commit(Transaction.builder().put(this.key, "new"));
		join(this.store.list(this.folder));
		this.server.send("PUT", "/snapshot", snapshot);
		commit(Transaction.builder().put(this.root + "/other/k", "v"));
		assertThatFailure(this.store.list(this.folder)).hasMessageContaining("went back in time");
		assertThatFailure(session.renew()).isInstanceOf(SessionLostException.class);
	}

	@Test
	void importedSessionsAreNotConfirmed() {
		Session whole = join(this.store.openSession(Duration.ofMinutes(1)));
		Session keysOnly = join(this.store.openSession(Duration.ofMinutes(1)));
		join(whole.renew());
		commit(Transaction.builder().put(this.key, "v", whole.id()).put(this.key + 2, "v", keysOnly.id()));
		JsonNode export = this.server.get("/kv" + this.root + "?recurse");
		this.store.close();
		this.server.delete("/kv" + this.root + "?recurse");
		ConsulCoordinationStore copy = open(this.server.url(), this.token, Duration.ofSeconds(5));
		join(copy.openSession(Duration.ofMinutes(1)));
		for (JsonNode item : export) {
			String key = item.get("Key").asString();
			if (!key.endsWith(keysOnly.id())) {
				this.server.send("PUT", "/kv/" + key + "?flags=" + item.get("Flags").asLong(),
						Base64.getDecoder().decode(item.path("Value").asString("")));
			}
		}
		assertThat(join(copy.list(this.folder)).entries()).hasSize(2);
		Session later = join(
				open(this.server.url(), this.token, Duration.ofSeconds(5)).openSession(Duration.ofMinutes(1)));
		eventually().until(() -> copy.witness().isConfirmed(later.id()));
		assertThat(List.of(whole.id(), keysOnly.id())).noneMatch(copy.witness()::isConfirmed);
	}

	@Test
	void keysOfADeletedSessionStayForItsTimeToLive() {
		long start = System.nanoTime();
		join(this.store.openSession(Duration.ofSeconds(1)));
		Session session = join(this.store.openSession(Duration.ofSeconds(1)));
		commit(Transaction.builder().put(this.key, "v", session.id()));
		try (StoreMirror mirror = new StoreMirror(this.store, this.folder).start()) {
			this.server.delete("/kv" + this.root + "/.store/sessions/" + session.id());
			assertThatFailure(session.renew()).isInstanceOf(SessionLostException.class);
			awaitValues(mirror);
			assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(session.ttl());
		}
	}

	@Test
	void renewalsAndCommitsDoNotConflict() {
		Session session = join(this.store.openSession(Duration.ofMinutes(1)));
		List<CompletionStage<?>> requests = new ArrayList<>();
		for (int i = 0; i < 25; i++) {
			requests.add(session.renew());
			requests.add(this.store.commit(Transaction.builder().put(this.key + i, "v", session.id()).build()));
		}
		requests.forEach(ConsulFaultTests::join);
		assertThat(join(this.store.list(this.folder)).entries()).hasSize(25);
	}

	@Test
	void renewalsGetThroughTheRateLimitOfAnAgent() {
		try (ConsulServerFixture limited = ConsulServerFixture.start("limits { rpc_rate = 20, rpc_max_burst = 5 }")) {
			String token = eventually().pollInterval(Duration.ofMillis(300))
				.ignoreExceptions()
				.until(limited::storeToken, (each) -> true);
			CoordinationStore busy = open(limited.url(), token, Duration.ofSeconds(20));
			Session session = join(busy.openSession(Duration.ofMinutes(1)));
			List<CompletionStage<Entry>> reads = IntStream.range(0, 1000).mapToObj((i) -> busy.get(this.key)).toList();
			IntStream.range(0, 10).forEach((i) -> join(session.renew()));
			assertThat(reads.get(999).toCompletableFuture()).isNotDone();
		}
	}

	@Test
	void frozenAgentCostsNoThreadsAndIsUsedAgain() {
		CoordinationStore hasty = open(this.server.url(), this.token, Duration.ofMillis(300));
		long before = threads();
		this.server.freeze();
		try {
			List<CompletionStage<Entry>> requests = IntStream.range(0, 300)
				.mapToObj((i) -> hasty.get(this.key))
				.toList();
			assertThat(threads() - before).isLessThan(20);
			requests.forEach((request) -> assertThatFailure(request).isInstanceOf(CoordinationException.class));
		}
		finally {
			this.server.thaw();
		}
		eventually().ignoreExceptions().until(() -> join(hasty.get(this.key)) == null);
	}

	@Test
	void commitWithUnknownOutcomeIsNotSentAgain() {
		try (TcpProxyFixture proxy = TcpProxyFixture.start(this.server.port())) {
			CoordinationStore far = open(URI.create("http://127.0.0.1:" + proxy.port()), this.token,
					Duration.ofSeconds(30));
			proxy.delay(Duration.ofMillis(200));
			CompletableFuture<?> commit = far
				.commit(Transaction.builder().ifAbsent(this.key).put(this.key, "v").build())
				.toCompletableFuture();
			eventually().until(() -> join(this.store.get(this.key)) != null);
			proxy.cut();
			// a second request would report that the first was not applied
			assertThat(commit.handle((result, failure) -> String.valueOf(result)).join())
				.doesNotContain("applied=false");
		}
	}

	@Test
	void proxyOfTheJvmIsNotAsked() {
		try (PlantedProxy proxy = PlantedProxy.plant()) {
			join(open(this.server.url(), this.token, Duration.ofSeconds(5)).get(this.key));
			assertThat(proxy.asked()).isEmpty();
		}
	}

	private static long threads() {
		return Thread.getAllStackTraces().keySet().stream().filter((each) -> each.getName().startsWith("sm-")).count();
	}

	private ConsulCoordinationStore open(URI agent, String token, Duration timeout) {
		ConsulCoordinationStore opened = new ConsulCoordinationStore(
				new ConsulCoordinationStore.Settings(agent, () -> token, null, this.root, timeout));
		this.stores.add(opened);
		return opened;
	}

	private void commit(Transaction.Builder transaction) {
		assertThat(join(this.store.commit(transaction.build())).applied()).isTrue();
	}

	private static void awaitValues(StoreMirror mirror, String... values) {
		eventually().untilAsserted(() -> assertThat(mirror.entries()).extracting(Entry::value).containsExactly(values));
	}

	private static AbstractThrowableAssert<?, ?> assertThatFailure(CompletionStage<?> request) {
		return assertThatThrownBy(() -> join(request)).cause();
	}

	private static <T> T join(CompletionStage<T> stage) {
		return stage.toCompletableFuture().join();
	}

	private static ConditionFactory eventually() {
		return Awaitility.await().atMost(Duration.ofSeconds(20)).pollInterval(Duration.ofMillis(20));
	}

}
