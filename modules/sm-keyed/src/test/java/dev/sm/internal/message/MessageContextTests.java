package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.message.DeclaredInbox.Kind;
import io.micrometer.context.ThreadLocalAccessor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** The sender's tenant at the listener. */
class MessageContextTests extends InboxTestSupport {

	private final Tenants tenants = new Tenants();

	private final List<String> seen = new ArrayList<>();

	@BeforeEach
	void registerAccessor() {
		this.instance.beans.registerSingleton("tenants", this.tenants);
		duringEachDelivery((delivery) -> this.seen.add(this.tenants.current));
	}

	@ParameterizedTest
	@EnumSource
	void listenerRunsWithTheContextOfItsSenderAndNoOther(Kind kind) {
		declare(kind);
		sendAs("acme", "a");
		sendAs(null, "b");
		this.tenants.current = "worker";
		this.instance.runDueTasks();
		assertThat(this.seen).containsExactly("acme", null);
		assertThat(this.tenants.current).isEqualTo("worker");
	}

	@Test
	void contextIsStoredAsAsciiWhichEveryEncodingHas() {
		declare(Kind.TRANSACTIONAL);
		sendAs("\u0141\u00f3d\u017a", "a");
		assertThat(firstRow().context()).isASCII();
		this.instance.runDueTasks();
		assertThat(this.seen).containsExactly("\u0141\u00f3d\u017a");
	}

	@Test
	void contextThatIsTooLargeIsRejected() {
		declare(Kind.TRANSACTIONAL);
		assertThatIllegalArgumentException().isThrownBy(() -> sendAs("x".repeat(70_000), "a"))
			.withMessageContainingAll("tenant", "70013 bytes", "65536");
		assertThat(stored()).isEmpty();
	}

	@Test
	void contextIsRestoredBeforeTheTransactionBegins() {
		declare(Kind.TRANSACTIONAL);
		sendAs("acme", "a");
		List<String> atBegin = new ArrayList<>();
		JdbcTransactionManager manager = (JdbcTransactionManager) this.instance.transactions.getTransactionManager();
		manager.addListener(new TransactionExecutionListener() {
			@Override
			public void beforeBegin(TransactionExecution transaction) {
				atBegin.add(MessageContextTests.this.tenants.current);
			}
		});
		this.instance.runDueTasks();
		assertThat(atBegin).containsExactly("acme");
	}

	@Test
	void batchEndsWhereTheContextChanges() {
		declare(Kind.BATCHED);
		sendAs("acme", "a", "b");
		sendAs("other", "c");
		sendAs("acme", "d");
		this.instance.runDueTasks();
		assertThat(this.calls).containsExactly(List.of("a", "b"), List.of("c"), List.of("d"));
		assertThat(this.seen).containsExactly("acme", "acme", "other", "acme");
	}

	@Test
	void keysWithDifferentContextsAreNotBatchedTogether() {
		sendPairsOfTwoTenants();
		this.instance.runFor(A_WHILE);
		assertThat(this.calls).containsExactly(List.of("a", "b"), List.of("c", "d"));
		assertThat(this.seen).containsExactly("acme", "acme", "other", "other");
	}

	@Test
	void nextTenantsBatchIsNotDeliveredAfterTheShardIsLost() {
		duringFirstDeliveryOf("a", this.instance.shard::lose);
		sendPairsOfTwoTenants();
		this.instance.runFor(A_WHILE);
		assertThat(delivered()).containsExactly("a", "b");
	}

	@ParameterizedTest
	@ValueSource(strings = { "{\"region\":\"acme\"}", "{\"tenant\":[1,2]}", "{\"tenant\":\"closed\"}" })
	void messageWhoseContextCannotBeRestoredFailsAndIsRetried(String context) {
		declare(Kind.TRANSACTIONAL);
		send("a");
		this.jdbc.update("update sm_message set context = ?", context);
		this.instance.runDueTasks();
		assertThat(delivered()).isEmpty();
		assertThat(this.inbox.status(KEY).lastError()).isNotEmpty();
		this.jdbc.update("update sm_message set context = ?", "{\"tenant\":\"acme\"}");
		this.instance.runFor(A_WHILE);
		assertThat(this.seen).containsExactly("acme");
	}

	@ParameterizedTest
	@EnumSource
	void messageThatWaitsForAnAccessorOrAFieldOfItsValueUsesUpNoAttempts(Kind kind) {
		this.instance.beans.registerSingleton("regions", new Regions());
		List<Integer> attempts = new ArrayList<>();
		duringEachDelivery((delivery) -> attempts.add(delivery.attempt()));
		declare(kind);
		send("a", "b");
		for (String context : List.of("{\"locale\":\"de\"}", "{\"region\":{\"name\":\"eu\",\"zone\":1}}")) {
			this.jdbc.update("update sm_message set context = ?", context);
			this.instance.runFor(Duration.ofMinutes(2));
		}
		assertThat(this.inbox.status(KEY).lastError()).contains("'zone'");
		this.jdbc.update("update sm_message set context = ''");
		this.instance.runFor(Duration.ofMinutes(2));
		assertThat(attempts).containsExactly(2, 1);
	}

	/** Without notices, one poll finds both keys, and gives them to the same worker. */
	private void sendPairsOfTwoTenants() {
		declare(Kind.BATCHED);
		this.instance.losesNotices = true;
		sendAs("acme", "a", "b");
		this.tenants.current = "other";
		this.inbox.send(OTHER_KEY, "c");
		this.inbox.send(OTHER_KEY, "d");
	}

	private void sendAs(String tenant, String... messages) {
		this.tenants.current = tenant;
		send(messages);
		this.tenants.current = null;
	}

	record Region(String name) {
	}

	static class Regions implements ThreadLocalAccessor<Region> {

		private Region current;

		@Override
		public Object key() {
			return "region";
		}

		@Override
		public Region getValue() {
			return this.current;
		}

		@Override
		public void setValue(Region region) {
			this.current = region;
		}

		@Override
		public void setValue() {
			this.current = null;
		}

	}

	static class Tenants implements ThreadLocalAccessor<String> {

		private String current;

		@Override
		public Object key() {
			return "tenant";
		}

		@Override
		public String getValue() {
			return this.current;
		}

		@Override
		public void setValue(String tenant) {
			Assert.state(!tenant.equals("closed"), "no such tenant");
			this.current = tenant;
		}

		@Override
		public void setValue() {
			this.current = null;
		}

	}

}
