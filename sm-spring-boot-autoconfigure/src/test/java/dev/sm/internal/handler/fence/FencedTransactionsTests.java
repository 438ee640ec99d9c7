package dev.sm.internal.handler.fence;

import java.io.IOException;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.AwkwardIds;
import dev.sm.shard.ShardNotHeldException;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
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
		this.fenced = new JdbcFencedTransactions(List.of(this.manager), null, new Schema("SM_", null),
				Duration.ofSeconds(5));
	}

	@Test
	void everyIdHasItsOwnEpochEvenIfTheTableIgnoresCase() {
		this.jdbc.execute("alter table sm_shard_epoch alter column shard set data type varchar_ignorecase(200)");
		long epoch = AwkwardIds.ALL.size();
		for (String id : AwkwardIds.ALL) {
			// the epochs fall, so a shared row would reject this owner
			this.fenced.run(new OwnedShard(id, epoch--), () -> write(1));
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
	void commitsForTheOwner() {
		OwnedShard shard = new OwnedShard("7", 5);
		this.fenced.raise(shard);
		this.fenced.run(shard, () -> write(5));
		assertThat(this.fenced.<String>call(shard, () -> "done")).isEqualTo("done");
		assertThat(written()).isEqualTo(1);
	}

	@Test
	void rollsBackForAFormerOwnerThatDoesNotKnowIt() {
		OwnedShard former = new OwnedShard("7", 5);
		this.fenced.raise(former);
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> this.fenced.run(former, () -> {
			write(5);
			elsewhere(() -> this.fenced.raise(new OwnedShard("7", 6)));
		})).withMessageContaining("not held here at epoch 5");
		assertThat(written()).isZero();
	}

	@ParameterizedTest
	@ValueSource(ints = { 2, 4, 8 })
	void rollsBackAtEveryIsolationLevel(int isolation) {
		OwnedShard former = new OwnedShard("7", 5);
		this.fenced.raise(former);
		TransactionTemplate transaction = new TransactionTemplate(this.manager);
		transaction.setIsolationLevel(isolation);
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> transaction.executeWithoutResult((status) -> {
				this.fenced.join(former);
				write(5);
				elsewhere(() -> this.fenced.raise(new OwnedShard("7", 6)));
				former.owned().set(false);
			}));
		assertThat(written()).isZero();
	}

	@Test
	void refusesBeforeTheWorkWhatIsKnownToBeLost() {
		OwnedShard shard = new OwnedShard("7", 5);
		shard.owned().set(false);
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> this.fenced.run(shard, () -> write(5)));
		assertThat(written()).isZero();
	}

	@Test
	void fencesFromTheFirstUseWhereNothingWasRaised() {
		this.fenced.run(new OwnedShard("7", 6), () -> write(6));
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> this.fenced.run(new OwnedShard("7", 5), () -> write(5)));
		this.fenced.run(new OwnedShard("8", 5), () -> write(5));
		assertThat(written()).isEqualTo(2);
	}

	@Test
	void joinsOnlyATransactionOfItsDatabase() {
		OwnedShard shard = new OwnedShard("7", 5);
		assertThatExceptionOfType(IllegalTransactionStateException.class).isThrownBy(() -> this.fenced.join(shard))
			.withMessageContaining("@Transactional");
		JdbcDataSource other = new JdbcDataSource();
		other.setURL("jdbc:h2:mem:" + UUID.randomUUID());
		TransactionTemplate elsewhere = new TransactionTemplate(new JdbcTransactionManager(other));
		assertThatExceptionOfType(IllegalTransactionStateException.class)
			.isThrownBy(() -> elsewhere.executeWithoutResult((status) -> this.fenced.join(shard)));
	}

	@Test
	void bindsTheTransactionThatIsUnderWay() {
		OwnedShard former = new OwnedShard("7", 5);
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> new TransactionTemplate(this.manager).executeWithoutResult((status) -> {
				write(5);
				this.fenced.run(former, () -> write(5));
				elsewhere(() -> this.fenced.raise(new OwnedShard("7", 6)));
			}));
		assertThat(written()).isZero();
	}

	@Test
	void rollsBackWhenTheWorkFails() {
		OwnedShard shard = new OwnedShard("7", 5);
		assertThatThrownBy(() -> this.fenced.call(shard, () -> {
			write(5);
			throw new IOException("disk full");
		})).isInstanceOf(UndeclaredThrowableException.class).hasRootCauseMessage("disk full");
		assertThat(written()).isZero();
	}

	@Test
	void saysHowToGetTheTable() {
		JdbcDataSource empty = new JdbcDataSource();
		empty.setURL("jdbc:h2:mem:" + UUID.randomUUID());
		assertThatThrownBy(() -> new JdbcFencedTransactions(List.of(new JdbcTransactionManager(empty)), null,
				new Schema("SM_", false), Duration.ofSeconds(5)))
			.hasMessageContaining("sm_shard_epoch")
			.hasMessageContaining("sm.coordination.jdbc.initialize-schema");
	}

	private void write(long epoch) {
		this.jdbc.update("insert into written values (?)", epoch);
	}

	private long written() {
		return this.jdbc.queryForObject("select count(*) from written", Long.class);
	}

	/** What another instance does. */
	private static void elsewhere(Runnable work) {
		CompletableFuture.runAsync(work).join();
	}

}
