package dev.sm.internal.fence;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

class TransactionLimiterTests {

	private static final Runnable NOTHING = () -> {
	};

	private final HikariDataSource pool = new HikariDataSource();

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void oneKeyMayTakeThePoolLessOneAndANestedTransactionTheLast() {
		TransactionTemplate writes = onPoolOf(4);
		inCall(writes, () -> inCall(writes, () -> inCall(writes, () -> {
			assertThatException().isThrownBy(() -> inCall(writes, NOTHING))
				.withCauseInstanceOf(CannotCreateTransactionException.class)
				.withMessageContaining("within 250 ms, because");
			writes.executeWithoutResult((inner) -> inner.setRollbackOnly());
		})));
	}

	@Test
	void addsLeaveHalfThePoolToOtherWork() {
		TransactionTemplate writes = onPoolOf(4);
		inAdd(writes, () -> inAdd(writes, () -> {
			assertThatException().isThrownBy(() -> inAdd(writes, NOTHING)).withMessageContaining("@OnShardAdd");
			inCall(writes, NOTHING);
		}));
		inAdd(writes, () -> inAdd(writes, NOTHING));
	}

	@Test
	void addThatGetsNoConnectionGivesItsPermitBack() {
		TransactionTemplate writes = onPoolOf(2);
		inCall(writes, () -> assertThatException().isThrownBy(() -> inAdd(writes, NOTHING))
			.withMessageContaining("have them all"));
		inAdd(writes, NOTHING);
	}

	@Test
	void transactionThatFailsGivesItsPermitBack() {
		TransactionTemplate writes = onPoolOf(2);
		assertThatException().isThrownBy(() -> inCall(writes, () -> {
			throw new IllegalStateException("rolls back");
		})).withMessageContaining("rolls back");
		// Spring tells no listener of this end
		assertThatException().isThrownBy(() -> inCall(writes,
				() -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void beforeCommit(boolean readOnly) {
						throw new TransactionTimedOutException("too late");
					}

				})))
			.withMessageContaining("too late");
		inCall(writes, NOTHING);
	}

	@Test
	void transactionThatCannotBeginGivesItsPermitBack() {
		TransactionTemplate writes = onPoolOf(2);
		// H2 rejects the statement with which Spring then begins a read-only transaction
		((JdbcTransactionManager) writes.getTransactionManager()).setEnforceReadOnly(true);
		writes.setReadOnly(true);
		assertThatException().isThrownBy(() -> inCall(writes, NOTHING))
			.withCauseInstanceOf(CannotCreateTransactionException.class);
		writes.setReadOnly(false);
		inCall(writes, NOTHING);
	}

	@Test
	void listenerThatThrowsAfterTheCommitLeaksNoPermit() {
		TransactionTemplate writes = onPoolOf(2, new TransactionExecutionListener() {

			@Override
			public void afterCommit(TransactionExecution transaction, Throwable failure) {
				throw new IllegalStateException("has committed");
			}

		});
		assertThatException().isThrownBy(() -> inCall(writes, NOTHING)).withMessageContaining("has committed");
		assertThatException().isThrownBy(() -> inCall(writes, NOTHING)).withMessageContaining("has committed");
	}

	@Test
	void secondTransactionOfAThreadNeedsAPermitAgain() {
		TransactionTemplate writes = onPoolOf(2);
		OtherThread.run(() -> CurrentShard.runFor(TestShard.held("0"), () -> {
			writes.executeWithoutResult(TransactionStatus::flush);
			writes.executeWithoutResult((status) -> OtherThread.run(() -> assertNoPermitIsFree(writes)));
			return null;
		}));
	}

	@Test
	void interruptedThreadGetsAFreePermit() {
		TransactionTemplate writes = onPoolOf(2);
		OtherThread.run(() -> {
			// opens a connection, for which an interrupted thread could not wait
			writes.executeWithoutResult(TransactionStatus::flush);
			Thread.currentThread().interrupt();
			CurrentShard.runFor(TestShard.held("0"), () -> writes.execute((status) -> "begun"));
		});
	}

	@Test
	void managersOfOnePoolShareItsLimit() {
		this.pool.setJdbcUrl("jdbc:h2:mem:");
		this.pool.setMaximumPoolSize(2);
		JdbcTransactionManager first = new JdbcTransactionManager(this.pool);
		JdbcTransactionManager second = new JdbcTransactionManager(this.pool);
		TransactionListeners listeners = new TransactionListeners("orders");
		listeners.listenTo(first);
		listeners.listenTo(second);
		inCall(new TransactionTemplate(first),
				() -> OtherThread.run(() -> assertNoPermitIsFree(new TransactionTemplate(second))));
	}

	@Test
	void transactionThatCommitsGivesItsPermitBack() {
		TransactionTemplate writes = onPoolOf(2);
		inCall(writes, NOTHING);
		inCall(writes, NOTHING);
	}

	@Test
	void transactionForNoShardNeedsNoPermit() {
		TransactionTemplate writes = onPoolOf(2);
		inCall(writes, () -> OtherThread.run(() -> writes.executeWithoutResult(TransactionStatus::flush)));
	}

	@Test
	void endOfANestedTransactionDoesNotFreeThePermitOfTheOuterOne() {
		TransactionTemplate writes = onPoolOf(2);
		inCall(writes, () -> {
			writes.executeWithoutResult(TransactionStatus::flush);
			OtherThread.run(() -> assertNoPermitIsFree(writes));
		});
	}

	@Test
	void refusalThatTheApplicationHasCaughtIsThrownAgainUntilItIsForgotten() {
		TransactionTemplate writes = onPoolOf(2);
		inCall(writes, () -> OtherThread.run(() -> {
			assertNoPermitIsFree(writes);
			assertThatExceptionOfType(CannotCreateTransactionException.class)
				.isThrownBy(TransactionLimiter::rethrowRefusal);
			TransactionLimiter.forgetRefusal();
			assertThatNoException().isThrownBy(TransactionLimiter::rethrowRefusal);
		}));
	}

	private static void assertNoPermitIsFree(TransactionTemplate writes) {
		// An interrupted thread takes a free permit, but does not wait for one.
		Thread.currentThread().interrupt();
		assertThatExceptionOfType(CannotCreateTransactionException.class)
			.isThrownBy(() -> CurrentShard.runFor(TestShard.held("0"), () -> writes.execute((status) -> "begun")))
			.withMessageContaining("have them all");
		assertThat(Thread.interrupted()).isTrue();
	}

	@Test
	void tenantsOfARoutingDataSourceDoNotShareTheLimitOfOnePool() {
		ThreadLocal<String> tenant = new ThreadLocal<>();
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {

			@Override
			protected Object determineCurrentLookupKey() {
				return tenant.get();
			}

		};
		try (HikariDataSource small = new HikariDataSource()) {
			small.setJdbcUrl("jdbc:h2:mem:");
			small.setMaximumPoolSize(2);
			routing.setDefaultTargetDataSource(small);
			routing.setTargetDataSources(Map.of("other", new DriverManagerDataSource("jdbc:h2:mem:")));
			routing.afterPropertiesSet();
			JdbcTransactionManager manager = new JdbcTransactionManager(routing);
			ShortLimit.addTo(manager, small);
			TransactionTemplate transactions = new TransactionTemplate(manager);
			inCall(transactions, () -> assertThat(CompletableFuture.supplyAsync(() -> {
				tenant.set("other");
				return CurrentShard.runFor(TestShard.held("1"), () -> transactions.execute((status) -> "begun"));
			}, (task) -> new Thread(task).start()).join()).isEqualTo("begun"));
		}
	}

	private TransactionTemplate onPoolOf(int size, TransactionExecutionListener... listeners) {
		this.pool.setJdbcUrl("jdbc:h2:mem:");
		this.pool.setMaximumPoolSize(size);
		JdbcTransactionManager manager = new JdbcTransactionManager(this.pool);
		manager.setTransactionExecutionListeners(List.of(listeners));
		ShortLimit.addTo(manager, this.pool);
		TransactionTemplate writes = new TransactionTemplate(manager);
		writes.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		return writes;
	}

	private static void inAdd(TransactionTemplate transactions, Runnable work) {
		runFor(new LosableShard("orders", "1", 1).addedWhen(new CompletableFuture<>()), transactions, work);
	}

	private static void inCall(TransactionTemplate transactions, Runnable work) {
		runFor(TestShard.held("0"), transactions, work);
	}

	/** Runs a transaction for one key on another thread, and waits for it. */
	private static void runFor(Shard shard, TransactionTemplate transactions, Runnable work) {
		CompletableFuture.runAsync(() -> CurrentShard.runCall(shard, "key", () -> transactions.execute((status) -> {
			work.run();
			return null;
		})), (task) -> new Thread(task).start()).join();
	}

}
