package dev.sm.internal.operations.endpoint;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.autoconfigure.operations.SmEndpointAutoConfiguration;
import dev.sm.autoconfigure.operations.SmEventAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.event.OperatorAction.Source;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.internal.call.Instances;
import dev.sm.internal.call.Peers;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.keyed.LockWait;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.operations.operator.KeyService;
import dev.sm.internal.operations.operator.OperatorRequest;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.manager.ShardManager;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.routing.ShardRouter;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** An operator asks the instance "a" over HTTP about keys that "b" owns. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class KeysEndpointTests {

	private static final Instances instances = new Instances();

	private static final AtomicInteger keys = new AtomicInteger();

	private static ConfigurableApplicationContext a;

	private static ConfigurableApplicationContext b;

	private static EndpointServer server;

	private static Bank bank;

	private final String key = Stream.generate(() -> "<b>/secret key," + keys.incrementAndGet())
		.filter(b.getBean(ShardRouter.class)::isOwner)
		.findFirst()
		.orElseThrow();

	@BeforeAll
	static void start() {
		String[] properties = { "database=jdbc:h2:mem:" + UUID.randomUUID(), "sm.coordination.type=local",
				"sm.state.write-interval=30s" };
		a = instances.start("a", List.of(DatabaseBeans.class, Bank.class, Operations.class), properties);
		b = instances.start("b", List.of(DatabaseBeans.class, Bank.class), properties);
		Instances.awaitEven(a, b);
		await().until(() -> a.getBean(ShardManager.class)
			.describe()
			.shards()
			.stream()
			.filter((shard) -> "b".equals(shard.owner()))
			.count() == Instances.SHARDS / 2);
		bank = a.getBean(Bank.class);
		bank.balance(Instances.keyOwnedBy(b), "durable");
		server = new EndpointServer(List.of(new KeysEndpoint(a.getBean(KeyService.class))),
				"management.endpoint.keys.access=unrestricted");
	}

	@AfterAll
	static void stop() {
		server.close();
		instances.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "durable", "behind" })
	void aValueIsShownSetAndRemovedAtItsOwner(String state) {
		bank.deposit(this.key, state);
		assertThat(page().get("owner").asString()).isEqualTo("b");
		assertThat(value(state).get("value").asString()).isEqualTo("{\"balance\":1,\"note\":null}");
		assertThat(set(state, account(9007199254740993L), version(state)).status()).isEqualTo(200);
		assertThat(bank.balance(this.key, state)).isEqualTo(9007199254740993L);
		assertThat(post("remove", Map.of("state", state, "version", version(state))).status()).isEqualTo(200);
		assertThat(value(state).get("value").isNull()).isTrue();
		assertThat(set(state, account(3), 0).status()).isEqualTo(200);
	}

	@ParameterizedTest
	@ValueSource(strings = { "durable", "behind" })
	void aValueThatHasChangedIsKept(String state) {
		bank.deposit(this.key, state);
		long shown = version(state);
		bank.deposit(this.key, state);
		assertThat(set(state, account(7), shown).status()).isEqualTo(409);
		assertThat(post("remove", Map.of("state", state, "version", shown)).status()).isEqualTo(409);
		assertThat(post("remove", Map.of("state", state)).status()).isEqualTo(400);
		assertThat(bank.balance(this.key, state)).isEqualTo(2);
	}

	@ParameterizedTest
	@ValueSource(strings = { "{\"balance\":\"secret\"}", "{\"secret\":7}", "{\"balance\":1.5}", "{\"balance\":7}",
			"{\"balance\":\"7\",\"note\":null}", "{\"balance\":7,\"note\":\"secret\",\"balance\":1}",
			"{\"balance\":\"\",\"note\":null}", "{\"balance\":7} secret", "{", "null", "[]", "" })
	void aValueThatItsClassCannotReadIsRefused(String json, CapturedOutput log) {
		bank.deposit(this.key, "durable");
		assertThat(set("durable", json, version("durable")).status()).isEqualTo(400);
		assertThat(bank.balance(this.key, "durable")).isEqualTo(1);
		assertThat(log).contains("REFUSED").doesNotContain("secret");
	}

	@ParameterizedTest
	@ValueSource(strings = { "durable", "behind" })
	void noLiveObjectWritesItsCopyOverARepair(String state) {
		AtomicBoolean done = new AtomicBoolean();
		CompletableFuture<?> writer = CompletableFuture.runAsync(() -> {
			while (!done.get()) {
				bank.saveCopy(this.key, state);
			}
		});
		try {
			for (int balance = 1; balance <= 30; balance++) {
				assertThat(set(state, account(balance), version(state)).status()).isEqualTo(200);
				bank.saveCopy(this.key, state);
				assertThat(bank.balance(this.key, state)).isEqualTo(balance);
			}
		}
		finally {
			done.set(true);
		}
		writer.join();
	}

	@Test
	void aReloadShowsACorrectionAndClosesTheCopies() {
		bank.deposit(this.key, "durable");
		bank.saveCopy(this.key, "durable");
		correctBySql("{\"balance\":50}");
		assertThat(bank.balance(this.key, "durable")).isEqualTo(1);
		assertThat(post("reload", Map.of("state", "durable")).status()).isEqualTo(200);
		bank.saveCopy(this.key, "durable");
		assertThat(bank.balance(this.key, "durable")).isEqualTo(50);
	}

	@Test
	void staleCopyCannotOverwriteAnSqlUpdateThatTheOwnerHasRead() {
		// after a transaction, the next read goes to the table
		bank.copyInTransaction(this.key);
		correctBySql("{\"balance\":50}");
		assertThat(bank.balance(this.key, "durable")).isEqualTo(50);
		assertThatException().isThrownBy(() -> bank.saveCopy(this.key, "durable")).withMessageContaining("out of date");
		bank.saveCopy(this.key, "durable");
		assertThat(bank.balance(this.key, "durable")).isEqualTo(50);
	}

	@Test
	void aReloadKeepsUnwrittenUpdates() {
		bank.deposit(this.key, "behind");
		assertThat(post("reload", Map.of("state", "behind")).status()).isEqualTo(200);
		assertThat(bank.balance(this.key, "behind")).isEqualTo(1);
	}

	@Test
	void aRowThatSqlHasBrokenIsReplacedOnlyAfterItWasShown() {
		bank.deposit(this.key, "durable");
		long shown = version("durable");
		correctBySql("broken");
		assertThat(set("durable", account(7), shown).status()).isEqualTo(409);
		assertThat(value("durable").get("value").asString()).isEqualTo("broken");
		assertThat(set("durable", account(7), shown).status()).isEqualTo(409);
		assertThat(set("durable", account(7), version("durable")).status()).isEqualTo(200);
	}

	@Test
	void aLargeValueIsCut() {
		assertThat(set("durable", "{\"balance\":0,\"note\":\"" + "x".repeat(1_000_000) + "\"}", 0).status())
			.isEqualTo(200);
		assertThat(value("durable").get("truncated").asBoolean()).isTrue();
		assertThat(page().toString()).hasSizeLessThan(70_000);
	}

	@Test
	void aTimerIsShownAndCancelled() {
		bank.remind(this.key);
		assertThat(page().at("/inboxes/reminders/timers/0/name").asString()).isEqualTo("secret timer");
		Map<String, Object> timer = Map.of("inbox", "reminders", "timer", "secret timer");
		assertThat(post("cancel", timer).status()).isEqualTo(200);
		assertThat(page().at("/inboxes/reminders/timers")).isEmpty();
		assertThat(post("cancel", timer).status()).isEqualTo(404);
	}

	@Test
	void aKeyIsErasedAtItsOwner(CapturedOutput log) {
		bank.deposit(this.key, "durable");
		bank.deposit(this.key, "behind");
		bank.remind(this.key);
		assertThat(post("erase", Map.of("state", "durable")).status()).isEqualTo(400);
		assertThat(post("erase", Map.of()).status()).isEqualTo(200);
		assertThat(bank.balance(this.key, "durable") + bank.balance(this.key, "behind")).isZero();
		assertThat(page().at("/inboxes/reminders/timers")).isEmpty();
		assertThat(log).contains("erase {keyHash=").doesNotContain("secret");
	}

	@Test
	void unknownNamesAreRefused() {
		assertThat(set("nothing", "1", 0).status()).isEqualTo(404);
		assertThat(post("reload", Map.of("state", "nothing")).status()).isEqualTo(404);
		assertThat(post("cancel", Map.of("inbox", "nothing", "timer", "t")).status()).isEqualTo(404);
		assertThat(server.get("keys?key=k&service=nothing").status()).isEqualTo(404);
	}

	@Test
	void theLogNamesARepairWithoutItsData(CapturedOutput log) {
		set("durable", "{\"balance\":0,\"note\":\"secret value\"}", 0);
		assertThat(log)
			.contains("Request of operator 'anonymous' through 'keys': set {keyHash=" + RowHash.of(this.key)
					+ ", state=durable}: DONE")
			.doesNotContain("secret");
	}

	@Test
	void theBusiestKeysIncludeTheCallsOfOtherInstances() {
		IntStream.range(0, 500).forEach((call) -> b.getBean(Bank.class).balance(this.key, "durable"));
		assertThat(get("keys").get("busiest").values()).anySatisfy((busy) -> {
			assertThat(busy.get("key").asString()).isEqualTo(this.key);
			assertThat(busy.get("owner").asString()).isEqualTo("b");
		});
	}

	@Test
	void theTimeInAQueueAtTheOwnerCountsAsWaiting() {
		bank.queueForAnHour(this.key);
		assertThat(a.getBean(KeyTraffic.class).report().keys()).filteredOn((usage) -> usage.id().key().equals(this.key))
			.singleElement()
			.satisfies((usage) -> assertThat(usage.runSum()).isZero());
	}

	@Test
	void anOwnerThatCannotBeReachedIsNamed() {
		Peers peers = mock();
		given(peers.hasKeyedWork()).willReturn(true);
		given(peers.byParticipant()).willReturn(Map.of("a", a.getBean(Peers.class).byParticipant().get("a")));
		KeyService cutOff = new KeyService(a.getBean(OperatorService.class), a.getBean(MessageRuntime.class), peers,
				"shop");
		bank.remind(this.key);
		assertThat(cutOff.describe(null, this.key, null, null)).asString()
			.contains("'b' gave no answer", "secret timer");
		assertThat(cutOff.traffic().missing()).containsExactly("b");
		OperatorRequest reload = new OperatorRequest("ada", Source.KEYS, "reload", Map.of("state", "durable"));
		assertThatException().isThrownBy(() -> cutOff.execute(reload, (role) -> true))
			.withMessageContaining("'b' gave no answer");
	}

	@Test
	void exposingAllEndpointsDoesNotSwitchItOn() {
		try (EndpointServer exposed = new EndpointServer(List.of(new KeysEndpoint(a.getBean(KeyService.class))))) {
			assertThat(exposed.get("keys").status()).isEqualTo(404);
		}
	}

	private void correctBySql(String json) {
		a.getBean(JdbcClient.class)
			.sql("update sm_keyed_state set entry_value = ? where key_hash = ?")
			.params(json.getBytes(StandardCharsets.UTF_8), RowHash.of(this.key))
			.update();
	}

	private static JsonNode get(String path) {
		return JsonMapper.shared().readTree(server.get(path).body());
	}

	private JsonNode page() {
		return get("keys?key=" + URLEncoder.encode(this.key, StandardCharsets.UTF_8));
	}

	private JsonNode value(String state) {
		return page().requiredAt("/states/" + state);
	}

	private long version(String state) {
		return value(state).get("version").asLong();
	}

	private EndpointServer.Response set(String state, String json, long version) {
		return post("set", Map.of("state", state, "value", json, "version", version));
	}

	private EndpointServer.Response post(String action, Map<String, Object> parameters) {
		Map<String, Object> body = new HashMap<>(parameters);
		body.putAll(Map.of("action", action, "key", this.key));
		return server.post("keys", JsonMapper.shared().writeValueAsString(body));
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmEventAutoConfiguration.class, SmEndpointAutoConfiguration.class })
	static class Operations {

	}

	private static String account(long balance) {
		return "{\"balance\":" + balance + ",\"note\":null}";
	}

	record Account(long balance, String note) {
	}

	static class Bank {

		private final Map<String, KeyedState<Account>> accounts;

		private final KeyedObjects<Map<String, Long>> copies;

		private final Inbox<String> reminders;

		Bank(KeyedStates states, Inboxes inboxes) {
			this.accounts = Map.of("durable", states.durable("durable", Account.class), "behind",
					states.writeBehind("behind", Account.class));
			this.copies = states.live("copies", (key) -> new HashMap<>(), Duration.ofHours(1));
			this.reminders = inboxes.transactional("reminders", String.class, Delivery::key);
		}

		void deposit(@ShardKey String key, String state) {
			this.accounts.get(state).update(key, (account) -> new Account(balanceOf(account) + 1, null));
		}

		long balance(@ShardKey String key, String state) {
			return balanceOf(this.accounts.get(state).get(key));
		}

		/** Makes the state equal to what the live object has once read of it. */
		void saveCopy(@ShardKey String key, String state) {
			this.copies.invoke(key, (copies) -> {
				long copy = copies.computeIfAbsent(state, (same) -> balance(key, state));
				return this.accounts.get(state)
					.invoke(key, (entry) -> (balanceOf(entry.getValue()) != copy)
							? entry.setValue(new Account(copy, null)) : null);
			});
		}

		void queueForAnHour(@ShardKey String key) {
			LockWait.add(Duration.ofHours(1).toNanos());
		}

		@Transactional
		void copyInTransaction(@ShardKey String key) {
			deposit(key, "durable");
			saveCopy(key, "durable");
		}

		void remind(@ShardKey String key) {
			this.reminders.schedule(key, "secret timer", "pay", Instant.now().plus(Duration.ofDays(1)));
		}

		private static long balanceOf(Account account) {
			return (account != null) ? account.balance() : 0;
		}

	}

}
