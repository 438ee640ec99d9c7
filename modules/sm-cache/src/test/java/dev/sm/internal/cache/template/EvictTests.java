package dev.sm.internal.cache.template;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import dev.sm.cache.ShardedOperations;
import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.ownership.TestShard;
import dev.sm.storage.NodeCommand;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.core.ParameterizedTypeReference;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

class EvictTests {

	private static final Duration HOUR = Duration.ofHours(1);

	private final ManualPool pool = new ManualPool();

	private final ShardedTemplate cache = new DefaultShardedTemplate(this.pool.open(ManualPool.ON_FIRST));

	private final TransactionTemplate transactions = new TransactionTemplate(manager());

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void withoutATransactionTheKeyIsDeleted() {
		this.cache.set("price", "old");
		this.cache.evict("price");
		assertThat(load("new")).isEqualTo("new");
		assertThat(cached()).isEqualTo("new");
	}

	@Test
	void valueThatIsLoadedBeforeTheCommitIsDeletedAfterIt() {
		this.cache.set("price", "old");
		inTransaction(() -> {
			this.cache.evict("price");
			assertThat(this.cache.setIfAbsent("price", "old", null)).isTrue();
		});
		assertThat(cached()).isNull();
		assertThat(this.pool.first().received(NodeCommand.Delete.class)).hasSize(2);
	}

	@Test
	void valueThatNeverCommittedIsDeletedAfterARollback() {
		this.transactions.executeWithoutResult((status) -> {
			evictAndSet();
			status.setRollbackOnly();
		});
		assertThat(cached()).isNull();
		assertLoadsAreStored();
	}

	@Test
	void keyIsDeletedAfterAFailedCommit() {
		DataSourceTransactionManager manager = manager();
		assertThatExceptionOfType(TransactionException.class)
			.isThrownBy(() -> new TransactionTemplate(manager).executeWithoutResult((status) -> {
				evictAndSet();
				JdbcUtils.closeConnection(DataSourceUtils.getConnection(manager.getDataSource()));
			}));
		assertThat(cached()).isNull();
	}

	@Test
	void keyIsDeletedIfAnEarlierCallbackThrows() {
		assertThatIllegalStateException().isThrownBy(() -> inTransaction(() -> {
			afterCommit(() -> {
				throw new IllegalStateException("the mail server is down");
			});
			evictAndSet();
		}));
		assertThat(cached()).isNull();
	}

	@Test
	void noFormOfALoadStoresTheUncommittedValueOrReadsTheCachedOne() {
		ParameterizedTypeReference<String> type = new ParameterizedTypeReference<>() {
		};
		ShardedOperations fenced = this.cache.fencedBy(TestShard.held("1", 1));
		inTransaction(() -> {
			fenced.evict("price");
			assertThat(load("uncommitted")).isEqualTo("uncommitted");
			assertThat(cached()).isNull();
			assertThat(CompletableFuture.supplyAsync(() -> load("old")).join()).isEqualTo("old");
			for (ShardedOperations view : List.of(this.cache, fenced)) {
				assertThat(view.getOrLoad("price", String.class, HOUR, () -> "a")).isEqualTo("a");
				assertThat(view.getOrLoad("price", type, HOUR, () -> "b")).isEqualTo("b");
				assertThat(view.async().getOrLoad("price", String.class, HOUR, () -> "c").join()).isEqualTo("c");
				assertThat(view.async().getOrLoad("price", type, HOUR, () -> "d").join()).isEqualTo("d");
				assertThat(view.getOrLoad("price", type, HOUR, () -> null)).isNull();
			}
			assertThat(cached()).isEqualTo("old");
		});
		assertThat(cached()).isNull();
		assertLoadsAreStored();
	}

	@Test
	void otherKeysAndOtherPoolsAreStillCached() {
		ShardedTemplate other = new DefaultShardedTemplate(this.pool.open(ManualPool.ON_SECOND));
		inTransaction(() -> {
			this.cache.evict("name");
			other.evict("price");
			assertLoadsAreStored();
		});
		assertThat(cached()).isEqualTo("committed");
	}

	@Test
	void slowLoaderThatEvictsItsOwnKeyStoresNothing() {
		inTransaction(() -> {
			this.cache.getOrLoad("price", String.class, HOUR, () -> {
				this.cache.evict("price");
				this.pool.passOnClock(Duration.ofSeconds(3));
				return "uncommitted";
			});
			assertThat(cached()).isNull();
		});
	}

	@Test
	void valueThatIsMadeFromAnUncommittedOneIsNotStored() {
		inTransaction(() -> {
			this.cache.evict("price");
			assertThat(this.cache.getOrLoad("page", String.class, HOUR, () -> "costs " + load("1")))
				.isEqualTo("costs 1");
			assertThat(this.cache.get("page", String.class)).isNull();
		});
	}

	@Test
	void innerTransactionDeletesItsOwnKeysAtItsOwnEnd() {
		inTransaction(() -> {
			this.cache.evict("name");
			this.cache.set("name", "old");
			with(TransactionDefinition.PROPAGATION_REQUIRES_NEW).executeWithoutResult((status) -> evictAndSet());
			assertThat(cached()).isNull();
			assertLoadsAreStored();
			assertThat(this.cache.getOrLoad("name", String.class, HOUR, () -> "new")).isEqualTo("new");
		});
		assertThat(this.cache.get("name", String.class)).isNull();
		assertThat(cached()).isEqualTo("committed");
	}

	@Test
	void loadInTheTransactionOfAnotherManagerStoresNothing() {
		inTransaction(() -> {
			this.cache.evict("price");
			new TransactionTemplate(manager()).executeWithoutResult((status) -> load("uncommitted"));
			assertThat(cached()).isNull();
		});
	}

	@Test
	void evictionOutlastsTheRollbackToASavepoint() {
		inTransaction(() -> {
			with(TransactionDefinition.PROPAGATION_NESTED).executeWithoutResult((status) -> {
				evictAndSet();
				status.setRollbackOnly();
			});
			assertThat(load("restored")).isEqualTo("restored");
		});
		assertThat(cached()).isNull();
	}

	@Test
	void evictionInACallbackLeavesNothingBehind() {
		inTransaction(() -> {
			afterCommit(this::evictAndSet);
			this.cache.evict("name");
			afterCommit(this::evictAndSet);
			afterCompletion(() -> this.cache.evict("name"));
		});
		assertThat(cached()).isNull();
		assertLoadsAreStored();
	}

	@Test
	void transactionOfAListenerDeletesItsKeysAtItsOwnEnd() {
		List<Boolean> deleted = new ArrayList<>();
		this.transactions.executeWithoutResult((status) -> {
			afterCompletion(() -> {
				with(TransactionDefinition.PROPAGATION_REQUIRES_NEW).executeWithoutResult((inner) -> evictAndSet());
				deleted.add(cached() == null);
			});
			this.cache.evict("name");
			status.setRollbackOnly();
		});
		assertThat(deleted).containsExactly(true);
	}

	@Test
	void failureOfTheSecondDeleteReachesTheCallerAndSparesNoOtherKey() {
		ShardedTemplate other = new DefaultShardedTemplate(this.pool.open(ManualPool.ON_SECOND));
		assertThatExceptionOfType(DataAccessResourceFailureException.class).isThrownBy(() -> inTransaction(() -> {
			assertThatNoException().isThrownBy(() -> other.evict("price"));
			evictAndSet();
			this.pool.second().loseNext(NodeCommand.Delete.class);
		}));
		assertThat(cached()).isNull();
		assertLoadsAreStored();
	}

	@Test
	void secondDeleteThatFailsIsRetried() {
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> inTransaction(() -> {
			evictAndSet();
			this.pool.first().loseNext(NodeCommand.Delete.class);
			this.pool.first().loseNext(NodeCommand.Delete.class);
		}));
		this.pool.pass(Duration.ofSeconds(1));
		assertThat(cached()).isNull();
	}

	@Test
	void formerOwnerDoesNotDeleteTheValueOfTheNextOwner() {
		assertThatException().isThrownBy(() -> inTransaction(() -> {
			this.cache.fencedBy(TestShard.held("1", 1)).evict("price");
			this.cache.fencedBy(TestShard.held("1", 2)).set("price", "new");
		}));
		this.pool.pass(Duration.ofSeconds(1));
		assertThat(cached()).isEqualTo("new");
	}

	@Test
	void callerThatIgnoresAFailedEvictionCanCommitAndTheKeyIsDeletedAgain() {
		this.cache.set("price", "old");
		inTransaction(() -> {
			this.pool.first().loseNext(NodeCommand.Delete.class);
			assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.cache.evict("price"));
			assertThat(load("new")).isEqualTo("new");
			this.pool.first().loseNext(NodeCommand.Delete.class);
		});
		assertThat(cached()).isNull();
	}

	@Test
	void manyEvictionsShareOneCallback() {
		try (Pools pools = TestPools.open(TestPools.memory(2, (pool) -> pool.timeout(HOUR)))) {
			ShardedTemplate many = pools.get("p");
			List<String> keys = IntStream.range(0, 10_001).mapToObj(Integer::toString).toList();
			inTransaction(() -> {
				keys.forEach(many::evict);
				keys.forEach((key) -> many.set(key, "old"));
				assertThat(TransactionSynchronizationManager.getSynchronizations()).hasSize(1);
			});
			assertThat(many.multiGet(keys, String.class)).isEmpty();
		}
	}

	private void assertLoadsAreStored() {
		load("committed");
		assertThat(cached()).isEqualTo("committed");
	}

	private void evictAndSet() {
		this.cache.evict("price");
		this.cache.set("price", "stale");
	}

	private String load(String value) {
		return this.cache.getOrLoad("price", String.class, HOUR, () -> value);
	}

	private String cached() {
		return this.cache.get("price", String.class);
	}

	private void inTransaction(Runnable work) {
		this.transactions.executeWithoutResult((status) -> work.run());
	}

	private TransactionTemplate with(int propagation) {
		return new TransactionTemplate(this.transactions.getTransactionManager(),
				new DefaultTransactionDefinition(propagation));
	}

	private static DataSourceTransactionManager manager() {
		return new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
	}

	private static void afterCommit(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCommit() {
				callback.run();
			}

		});
	}

	/** Runs a callback when Spring runs a {@code @TransactionalEventListener}. */
	private static void afterCompletion(Runnable callback) {
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			@Override
			public void afterCompletion(int status) {
				callback.run();
			}

		});
	}

}
