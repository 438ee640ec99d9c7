package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Objects;

import javax.sql.DataSource;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.handler.fence.JdbcFencedTransactions;
import dev.sm.internal.ownership.ShardCallInterceptor;
import dev.sm.internal.ownership.lifecycle.CreatedBeans;
import dev.sm.transaction.FencedTransactions;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.jdbc.core.JdbcOperations;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Auto-configuration of fenced transactions, if there is a database with a transaction
 * manager. The table for them is created only if a bean injects them.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class,
		afterName = { "org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration",
				"org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration",
				"org.springframework.boot.transaction.jta.autoconfigure.JtaAutoConfiguration" })
@ConditionalOnClass({ JdbcOperations.class, PlatformTransactionManager.class })
@ConditionalOnBean({ SmProperties.class, PlatformTransactionManager.class })
public final class SmTransactionAutoConfiguration {

	/** Lazy, so that its table is created only if a bean injects it. */
	@Bean
	@Lazy
	@DependsOnDatabaseInitialization
	@ConditionalOnSingleCandidate(DataSource.class)
	@ConditionalOnMissingBean(FencedTransactions.class)
	JdbcFencedTransactions fencedTransactions(DataSource dataSource, PlatformTransactionManager transactionManager,
			SmProperties properties) {
		CacheProperties.InitializeSchema schema = Objects.requireNonNullElse(
				properties.transaction().initializeSchema(), properties.coordination().jdbc().initializeSchema());
		Duration timeout = properties.shards().handlerTimeout().dividedBy(2);
		return new JdbcFencedTransactions(dataSource, transactionManager, timeout, schema.create());
	}

	/**
	 * Writes each new epoch to the table before a handler adds the shard.
	 */
	@Bean
	static ShardCallInterceptor fencedCallbacks(ConfigurableListableBeanFactory beanFactory) {
		return ShardCallInterceptor.beforeAdd((shard) -> CreatedBeans.of(beanFactory, JdbcFencedTransactions.class)
			.forEach((transactions) -> transactions.raise(shard)));
	}

}
