package dev.sm.internal.message;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.fixture.InterceptedDataSource;
import dev.sm.internal.call.Instances;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.awaitility.Awaitility.await;

/**
 * Where inboxes, states and calls meet, with real threads and with the cache of states
 * on.
 */
@Tag("full")
class InboxesWithStatesTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final Instances instances = new Instances();

	@AfterEach
	void close() {
		this.instances.close();
	}

	private ConfigurableApplicationContext start(String... properties) {
		return this.instances.start("a", List.of(SimulatedInboxTests.Database.class, Orders.class),
				Stream.concat(Stream.of("sm.coordination.type=local"), Stream.of(properties)).toArray(String[]::new));
	}

	@ParameterizedTest
	@EnumSource
	void listenerSeesTheValueThatWasCommittedWithItsMessage(Kind kind) {
		ConfigurableApplicationContext context = start();
		Orders orders = context.getBean(Orders.class);
		KeyedState<Integer> counts = context.getBean(KeyedStates.class).durable("counts", Integer.class);
		CompletableFuture<Integer> seen = new CompletableFuture<>();
		Inboxes inboxes = context.getBean(Inboxes.class);
		Inbox<String> inbox = switch (kind) {
			case AT_LEAST_ONCE ->
				inboxes.atLeastOnce("placed", String.class, (one) -> seen.complete(counts.get("ada")));
			case TRANSACTIONAL ->
				inboxes.transactional("placed", String.class, (one) -> seen.complete(counts.get("ada")));
			case BATCHED -> inboxes.batched("placed", String.class, (all) -> seen.complete(counts.get("ada")));
		};
		orders.setWork(() -> {
			counts.update("ada", (none) -> 1);
			Thread writer = Thread.currentThread();
			context.getBean(InterceptedDataSource.class).afterCommit = () -> {
				if (Thread.currentThread().equals(writer)) {
					assertThat(seen).succeedsWithin(TIMEOUT);
				}
			};
			counts.update("ada", (one) -> {
				inbox.send("ada", "tea");
				return 2;
			});
		});
		orders.work("ada");
		assertThat(seen).isCompletedWithValue(2);
	}

	@Test
	void listenerWaitsForTheWriteBehindChangeThatHasSentItsMessage() {
		ConfigurableApplicationContext context = start();
		Orders orders = context.getBean(Orders.class);
		KeyedState<Integer> counts = context.getBean(KeyedStates.class).writeBehind("counts", Integer.class);
		CompletableFuture<Thread> listener = new CompletableFuture<>();
		CompletableFuture<Integer> seen = new CompletableFuture<>();
		Inbox<String> inbox = context.getBean(Inboxes.class).atLeastOnce("placed", String.class, (one) -> {
			listener.complete(Thread.currentThread());
			seen.complete(counts.get("ada"));
		});
		orders.setWork(() -> counts.update("ada", (none) -> {
			inbox.send("ada", "tea");
			await().until(() -> seen.isDone() || listener.join().getState() == Thread.State.TIMED_WAITING);
			return 1;
		}));
		orders.work("ada");
		assertThat(seen).succeedsWithin(TIMEOUT).isEqualTo(1);
	}

	@Test
	void changeThatOnlySendsCommitsNoMessageAfterACorrectionBySql() {
		ConfigurableApplicationContext context = start();
		Orders orders = context.getBean(Orders.class);
		KeyedState<Integer> counts = context.getBean(KeyedStates.class).durable("counts", Integer.class);
		CompletableFuture<Integer> reported = new CompletableFuture<>();
		Inbox<Integer> reports = context.getBean(Inboxes.class)
			.atLeastOnce("reports", Integer.class, (one) -> reported.complete(one.message()));
		orders.setWork(() -> counts.update("ada", (none) -> 1));
		orders.work("ada");
		new JdbcTemplate(context.getBean(DataSource.class)).update("update sm_keyed_state set entry_value = '7'");
		orders.setWork(() -> counts.invoke("ada", (entry) -> {
			reports.send("ada", entry.getValue());
			return null;
		}));
		assertThatExceptionOfType(OptimisticLockingFailureException.class).isThrownBy(() -> orders.work("ada"));
		orders.work("ada");
		assertThat(reported).succeedsWithin(TIMEOUT).isEqualTo(7);
	}

	@Test
	void callInsideAChangeIsRefusedForEveryKeyAndKindOfState() {
		ConfigurableApplicationContext context = start();
		Orders orders = context.getBean(Orders.class);
		KeyedStates states = context.getBean(KeyedStates.class);
		for (KeyedState<Integer> state : List.of(states.durable("sums", Integer.class),
				states.writeBehind("counts", Integer.class))) {
			for (String item : List.of("ada", "tea", "coffee", "milk")) {
				orders.setWork(() -> state.update("ada", (none) -> orders.price(item)));
				assertThatIllegalStateException().isThrownBy(() -> orders.work("ada"))
					.withMessageContaining("inside a change of state");
			}
		}
	}

	@Test
	void callThatIsRefusedBeforeTheCommitRollsBack() {
		ConfigurableApplicationContext context = start();
		JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
		jdbc.execute("create table placed (id int)");
		TransactionTemplate transactions = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
		assertThatRuntimeException().isThrownBy(() -> transactions.executeWithoutResult((status) -> {
			jdbc.update("insert into placed values (1)");
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void beforeCommit(boolean readOnly) {
					context.getBean(Orders.class).price("tea");
				}
			});
		})).withMessageContaining("inside a transaction");
		assertThat(jdbc.queryForList("select id from placed")).isEmpty();
	}

	@Test
	void fenceSuffixIsRefusedWithAStateOrAnInbox() {
		ConfigurableApplicationContext context = start("sm.coordination.fence-suffix=-other");
		assertThatRuntimeException()
			.isThrownBy(() -> context.getBean(KeyedStates.class).durable("counts", Integer.class))
			.withMessageContaining("fence-suffix");
		assertThatRuntimeException()
			.isThrownBy(() -> context.getBean(Inboxes.class).atLeastOnce("mails", String.class, Delivery::key))
			.withMessageContaining("fence-suffix");
	}

	@ImportAutoConfiguration(SmTransactionAutoConfiguration.class)
	static class Orders {

		private volatile Runnable work;

		void setWork(Runnable work) {
			this.work = work;
		}

		void work(@ShardKey String key) {
			this.work.run();
		}

		int price(@ShardKey String item) {
			return 1;
		}

	}

}
