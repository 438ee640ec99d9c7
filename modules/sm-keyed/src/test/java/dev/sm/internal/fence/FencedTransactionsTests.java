package dev.sm.internal.fence;

import java.io.IOException;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.fixture.AwkwardIds;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionTimedOutException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.SimpleTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

class FencedTransactionsTests {

	private final JdbcDataSource dataSource = new JdbcDataSource();

	private final JdbcTransactionManager manager;

	private final JdbcTemplate jdbc;

	private final JdbcFencedTransactions fenced;

	FencedTransactionsTests() {
		this.dataSource.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		this.manager = new JdbcTransactionManager(this.dataSource);
		this.jdbc = new JdbcTemplate(this.dataSource);
		this.jdbc.execute("create table written (epoch bigint)");
		this.fenced = new JdbcFencedTransactions(List.of(this.manager), null, new Schema("sm_", null),
				Duration.ofSeconds(5));
	}

	@Test
	void everyIdHasItsOwnEpochEvenIfTheTableIgnoresCase() {
		this.jdbc.execute("alter table sm_shard_epoch alter column shard set data type varchar_ignorecase(200)");
		long epoch = AwkwardIds.ALL.size();
		for (String id : AwkwardIds.ALL) {
			// the epochs fall, so a shared row would reject this owner
			this.fenced.run(new LosableShard(id, epoch--), () -> write(1));
		}
		assertThat(written()).isEqualTo(AwkwardIds.ALL.size());
	}

	@Test
	void everyServiceHasItsOwnEpochsEvenIfTheTableIgnoresCase() {
		this.jdbc.execute("alter table sm_shard_epoch alter column service set data type varchar_ignorecase(200)");
		long epoch = AwkwardIds.SERVICES.size();
		for (String service : AwkwardIds.SERVICES) {
			this.fenced.run(new TestShard(service, "7", epoch--, true), () -> write(1));
		}
		assertThat(written()).isEqualTo(AwkwardIds.SERVICES.size());
	}

	@Test
	void interruptRollsBackTheCurrentTransactionButNotTheNext() {
		LosableShard shard = new LosableShard("7", 5);
		try {
			assertThatExceptionOfType(CancellationException.class).isThrownBy(() -> this.fenced.run(shard, () -> {
				write(1);
				Thread.currentThread().interrupt();
			}));
			this.fenced.run(shard, () -> write(2));
		}
		finally {
			Thread.interrupted();
		}
		assertThat(this.jdbc.queryForList("select epoch from written", Long.class)).containsExactly(2L);
	}

	@Test
	void commitsForTheOwner() {
		LosableShard shard = new LosableShard("7", 5);
		this.fenced.raise(shard, List::of);
		this.fenced.run(shard, () -> write(5));
		assertThat(this.fenced.<String>call(shard, () -> "done")).isEqualTo("done");
		assertThat(written()).isEqualTo(1);
	}

	@Test
	void epochsOfAllReceivedShardsAreRaisedInOneBatch() {
		List<Shard> held = List.of(new LosableShard("1", 5), new LosableShard("2", 6), new LosableShard("3", 7));
		this.fenced.raise(held.get(1), () -> held);
		assertThat(this.jdbc.queryForList("select epoch from sm_shard_epoch order by shard", Long.class))
			.containsExactly(5L, 6L, 7L);
		this.jdbc.execute("drop table sm_shard_epoch");
		// these need no statement, but a later epoch does
		held.forEach((shard) -> this.fenced.raise(shard, () -> held));
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> this.fenced.raise(new LosableShard("1", 8), () -> held));
	}

	@Test
	void ownerGivesUpAllOvertakenShardsIfASampleShowsAHigherEpoch() {
		List<LosableShard> held = IntStream.range(0, 200).mapToObj((id) -> new LosableShard("d" + id, 5)).toList();
		List<String> givenUp = new ArrayList<>();
		held.forEach((shard) -> shard.whenFencedOff(() -> givenUp.add(shard.id())));
		this.fenced.raise(held.get(0), () -> List.<Shard>copyOf(held));
		this.fenced.giveUpOvertakenShards("orders");
		assertThat(givenUp).isEmpty();
		this.jdbc.update("update sm_shard_epoch set epoch = 6 where shard <> 'd7'");
		this.fenced.giveUpOvertakenShards("orders");
		assertThat(givenUp).hasSize(199).doesNotContain("d7");
	}

	@ParameterizedTest
	@ValueSource(ints = { 2, 4, 8 })
	void transactionOfAFormerOwnerRollsBackAtEveryIsolationLevel(int isolation) {
		LosableShard former = new LosableShard("7", 5);
		this.fenced.raise(former, List::of);
		TransactionTemplate transaction = new TransactionTemplate(this.manager);
		transaction.setIsolationLevel(isolation);
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> transaction.executeWithoutResult((status) -> {
				this.fenced.join(former);
				write(5);
				elsewhere(() -> this.fenced.raise(new LosableShard("7", 6), List::of));
				former.lose();
			}));
		assertThat(written()).isZero();
	}

	@Test
	void firstTransactionFencesFormerOwnersIfTheEpochWasNotRaisedBefore() {
		this.fenced.run(new LosableShard("7", 6), () -> write(6));
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> this.fenced.run(new LosableShard("7", 5), () -> write(5)));
		this.fenced.run(new LosableShard("8", 5), () -> write(5));
		assertThat(written()).isEqualTo(2);
	}

	@Test
	void joinFailsWithoutATransactionOfAKnownManager() {
		LosableShard shard = new LosableShard("7", 5);
		assertThatIllegalStateException().isThrownBy(() -> this.fenced.join(shard))
			.withMessageContaining("@Transactional");
		JdbcDataSource other = new JdbcDataSource();
		other.setURL("jdbc:h2:mem:" + UUID.randomUUID());
		TransactionTemplate elsewhere = new TransactionTemplate(new JdbcTransactionManager(other));
		assertThatIllegalStateException()
			.isThrownBy(() -> elsewhere.executeWithoutResult((status) -> this.fenced.join(shard)));
	}

	@Test
	void interruptFlagIsRestoredIfTheWorkThrowsInterruptedException() {
		assertThatExceptionOfType(UndeclaredThrowableException.class)
			.isThrownBy(() -> this.fenced.call(new LosableShard("7", 5), () -> {
				throw new InterruptedException();
			}));
		assertThat(Thread.interrupted()).isTrue();
	}

	@Test
	void runFencesTheEnclosingTransaction() {
		LosableShard former = new LosableShard("7", 5);
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> new TransactionTemplate(this.manager).executeWithoutResult((status) -> {
				write(5);
				this.fenced.run(former, () -> write(5));
				elsewhere(() -> this.fenced.raise(new LosableShard("7", 6), List::of));
			}));
		assertThat(written()).isZero();
	}

	@Test
	void rollsBackWhenTheWorkFails() {
		LosableShard shard = new LosableShard("7", 5);
		assertThatThrownBy(() -> this.fenced.call(shard, () -> {
			write(5);
			throw new IOException("disk full");
		})).isInstanceOf(UndeclaredThrowableException.class).hasRootCauseMessage("disk full");
		assertThat(written()).isZero();
	}

	@Test
	void errorForAMissingTableNamesThePropertyThatCreatesIt() {
		JdbcDataSource empty = new JdbcDataSource();
		empty.setURL("jdbc:h2:mem:" + UUID.randomUUID());
		assertThatThrownBy(() -> new JdbcFencedTransactions(List.of(new JdbcTransactionManager(empty)), null,
				new Schema("sm_", false), Duration.ofSeconds(5)))
			.hasMessageContaining("sm_shard_epoch")
			.hasMessageContaining("sm.jdbc.initialize-schema");
	}

	@Test
	void enclosingTransactionOfAnotherManagerIsCheckedWhenItCommits() {
		JdbcDataSource second = new JdbcDataSource();
		second.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		JdbcTransactionManager other = new JdbcTransactionManager(second);
		JdbcTemplate there = new JdbcTemplate(second);
		there.execute("create table written (epoch bigint)");
		JdbcFencedTransactions next = fence(other);
		JdbcFencedTransactions both = new JdbcFencedTransactions(List.of(this.manager, other), this.manager,
				new Schema("sm_", null), Duration.ofSeconds(5));
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> new TransactionTemplate(other).executeWithoutResult((status) -> {
				both.run(new LosableShard("7", 5), () -> there.update("insert into written values (5)"));
				elsewhere(() -> next.raise(new LosableShard("7", 6), List::of));
			}));
		assertThat(there.queryForList("select * from written")).isEmpty();
	}

	@Test
	void creationFailsIfNoManagerHasADataSource() {
		assertThatThrownBy(() -> fence(new NoDatabase())).hasMessageContaining("declare a JdbcTransactionManager");
	}

	@Test
	void workIsFencedInBeforeCommitAndRejectedInAfterCommit() {
		LosableShard former = new LosableShard("7", 5);
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> with(new TransactionSynchronization() {
			@Override
			public void beforeCommit(boolean readOnly) {
				FencedTransactionsTests.this.fenced.run(former, () -> write(5));
				elsewhere(() -> FencedTransactionsTests.this.fenced.raise(new LosableShard("7", 6), List::of));
			}
		}));
		assertThatIllegalStateException().isThrownBy(() -> with(new TransactionSynchronization() {
			@Override
			public void afterCommit() {
				FencedTransactionsTests.this.fenced.run(new LosableShard("8", 5), () -> write(5));
			}
		}));
		assertThat(written()).isZero();
	}

	private void with(TransactionSynchronization synchronization) {
		new TransactionTemplate(this.manager).executeWithoutResult(
				(status) -> TransactionSynchronizationManager.registerSynchronization(synchronization));
	}

	@ParameterizedTest
	@CsvSource({ "REQUIRED, 0", "MANDATORY, 0", "SUPPORTS, 0", "NESTED, 0", "REQUIRES_NEW, 1", "NOT_SUPPORTED, 1" })
	void propagationDecidesWhetherAWriteIsFenced(Propagation propagation, long committed) {
		loseTheShardAfter(() -> inner(propagation.value(), (status) -> write(5)));
		assertThat(written()).isEqualTo(committed);
	}

	@Test
	void writeOnAnotherThreadIsNotFenced() {
		loseTheShardAfter(() -> elsewhere(() -> {
			write(5);
			assertThatIllegalStateException().isThrownBy(() -> this.fenced.join(new LosableShard("7", 5)));
		}));
		assertThat(written()).isOne();
	}

	@Test
	void writeToAnotherDataSourceIsNotFencedEvenAfterAJoin() {
		JdbcTemplate other = new JdbcTemplate(new DelegatingDataSource(this.dataSource));
		loseTheShardAfter(() -> {
			this.fenced.join(new LosableShard("7", 5));
			other.update("insert into written values (5)");
		});
		assertThat(written()).isOne();
	}

	private void loseTheShardAfter(Runnable work) {
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> this.fenced.run(new LosableShard("7", 5), () -> {
				work.run();
				elsewhere(() -> this.fenced.raise(new LosableShard("7", 6), List::of));
			}));
	}

	@Test
	void listenerAfterTheCommitMayBeginANewTransaction() {
		Runnable work = () -> this.fenced.run(new LosableShard("7", 5), () -> write(5));
		with(new TransactionSynchronization() {
			@Override
			public void afterCommit() {
				inner(TransactionDefinition.PROPAGATION_REQUIRES_NEW, (status) -> work.run());
			}
		});
		assertThat(written()).isOne();
	}

	@Test
	void transactionIsFlushedBeforeTheEpochIsChecked() {
		TransactionSynchronization slowFlush = new TransactionSynchronization() {
			@Override
			public void flush() {
				write(5);
				elsewhere(() -> FencedTransactionsTests.this.fenced.raise(new LosableShard("7", 6), List::of));
			}
		};
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> this.fenced
			.run(new LosableShard("7", 5), () -> TransactionSynchronizationManager.registerSynchronization(slowFlush)));
		assertThat(written()).isZero();
	}

	@Test
	void readOnlyTransactionChecksOwnershipWithoutTheEpochTable() {
		this.jdbc.execute("drop table sm_shard_epoch");
		LosableShard shard = new LosableShard("7", 5);
		TransactionTemplate readOnly = new TransactionTemplate(this.manager);
		readOnly.setReadOnly(true);
		readOnly.executeWithoutResult((status) -> this.fenced.join(shard));
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> readOnly.executeWithoutResult((status) -> {
				this.fenced.join(shard);
				shard.lose();
			}));
	}

	@Test
	void fenceSurvivesASavepointRollbackButDoesNotExtendToRequiresNew() {
		LosableShard former = new LosableShard("7", 5);
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> new TransactionTemplate(this.manager).executeWithoutResult((status) -> {
				inner(TransactionDefinition.PROPAGATION_NESTED, (nested) -> {
					this.fenced.join(former);
					nested.setRollbackOnly();
				});
				write(1);
				inner(TransactionDefinition.PROPAGATION_NOT_SUPPORTED,
						(none) -> assertThatIllegalStateException().isThrownBy(() -> this.fenced.join(former)));
				inner(TransactionDefinition.PROPAGATION_REQUIRES_NEW, (own) -> this.fenced.run(former, () -> write(2)));
				elsewhere(() -> this.fenced.raise(new LosableShard("7", 6), List::of));
				inner(TransactionDefinition.PROPAGATION_REQUIRES_NEW, (own) -> write(3));
			}));
		assertThat(this.jdbc.queryForList("select epoch from written", Long.class)).containsExactly(2L, 3L);
	}

	private void inner(int propagation, Consumer<TransactionStatus> work) {
		new TransactionTemplate(this.manager, new DefaultTransactionDefinition(propagation)).executeWithoutResult(work);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void fencesEachTenantBehindARoutingDataSourceWithoutADefault(boolean lazy) {
		AtomicReference<String> tenant = new AtomicReference<>();
		AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
			@Override
			protected Object determineCurrentLookupKey() {
				return tenant.get();
			}
		};
		routing.setTargetDataSources(Map.of("acme", this.dataSource));
		routing.afterPropertiesSet();
		this.jdbc.execute("drop table sm_shard_epoch");
		DataSource used = lazy ? new LazyConnectionDataSourceProxy(routing) : routing;
		JdbcFencedTransactions fence = fence(new JdbcTransactionManager(used));
		Runnable write = () -> new JdbcTemplate(used).update("insert into written values (1)");
		tenant.set("acme");
		// the next owner has not used this database
		LosableShard first = new LosableShard("7", 5);
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> fence.run(first, () -> {
			write.run();
			first.lose();
		}));
		// the former owner does not know
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> fence.run(new LosableShard("7", 6), () -> {
				write.run();
				elsewhere(() -> fence.run(new LosableShard("7", 7), write));
			}));
		assertThat(written()).isEqualTo(1);
	}

	@Test
	void deletesTheRowsOfRemovedShardsOnceAllShardsAreKnown() {
		List.of("Kept", "removed").forEach((id) -> this.fenced.run(new LosableShard(id, 5), () -> write(5)));
		this.fenced.sweep("orders", (service) -> Optional.empty());
		assertThat(this.jdbc.queryForList("select shard from sm_shard_epoch")).hasSize(2);
		this.fenced.sweep("orders", (service) -> Optional.of(Stream.of("Kept")));
		assertThat(this.jdbc.queryForObject("select shard from sm_shard_epoch", String.class)).startsWith("Kept~");
	}

	private static JdbcFencedTransactions fence(PlatformTransactionManager manager) {
		return new JdbcFencedTransactions(List.of(manager), null, new Schema("sm_", null), Duration.ofSeconds(5));
	}

	@Test
	void transactionExceptionBeforeTheCommitRollsBack() {
		assertThatExceptionOfType(TransactionTimedOutException.class)
			.isThrownBy(() -> this.fenced.run(new LosableShard("0", 1), () -> {
				write(1);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void beforeCommit(boolean readOnly) {
						throw new TransactionTimedOutException("too late");
					}
				});
			}));
		assertThat(written()).isZero();
	}

	private void write(long epoch) {
		this.jdbc.update("insert into written values (?)", epoch);
	}

	private long written() {
		return this.jdbc.queryForObject("select count(*) from written", Long.class);
	}

	static final class NoDatabase implements PlatformTransactionManager {

		@Override
		public TransactionStatus getTransaction(TransactionDefinition definition) {
			return new SimpleTransactionStatus();
		}

		@Override
		public void commit(TransactionStatus status) {
		}

		@Override
		public void rollback(TransactionStatus status) {
		}

	}

	/** What another instance does. */
	private static void elsewhere(Runnable work) {
		CompletableFuture.runAsync(work).join();
	}

}
