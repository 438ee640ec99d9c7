package dev.sm.internal.cache.template;

import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.ManualPool;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeUnavailableException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

class EvictTests {

	private final ManualPool pool = new ManualPool();

	private final ShardedTemplate cache = new DefaultShardedTemplate(this.pool.open(ManualPool.ON_FIRST));

	private final TransactionTemplate transactions = new TransactionTemplate(
			new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void withoutATransactionTheKeyIsDeleted() {
		this.cache.set("price", "old");
		this.cache.evict("price");
		assertThat(this.cache.get("price", String.class)).isNull();
	}

	@Test
	void valueThatIsLoadedBeforeTheCommitIsDeletedAfterIt() {
		this.cache.set("price", "old");
		this.transactions.executeWithoutResult((status) -> {
			this.cache.evict("price");
			assertThat(this.cache.setIfAbsent("price", "old", null)).isTrue();
		});
		assertThat(this.cache.get("price", String.class)).isNull();
	}

	@Test
	void rollbackDeletesNothingMore() {
		this.transactions.executeWithoutResult((status) -> {
			this.cache.evict("price");
			this.cache.set("price", "current");
			status.setRollbackOnly();
		});
		assertThat(this.cache.get("price", String.class)).isEqualTo("current");
	}

	@Test
	void failureOfTheSecondDeleteReachesTheCaller() {
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> this.transactions.executeWithoutResult((status) -> {
				assertThatNoException().isThrownBy(() -> this.cache.evict("price"));
				this.pool.first().failNext(NodeCommand.Delete.class, new NodeUnavailableException("down", null));
			}));
	}

}
