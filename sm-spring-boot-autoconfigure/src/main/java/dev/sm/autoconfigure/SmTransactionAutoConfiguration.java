package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;

import javax.sql.DataSource;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.concurrent.Ticker;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.TransactionLocks;
import dev.sm.internal.message.MessageTable;
import dev.sm.internal.operations.diagnostics.StartFailureException;
import dev.sm.internal.ownership.HandoffBlockedException;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardCallInterceptor;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.schema.SchemaException;
import dev.sm.internal.state.JdbcStateTable;
import dev.sm.internal.state.StateTable;
import dev.sm.manager.OwnershipMode;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.transaction.FencedTransactions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.NestedRuntimeException;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcOperations;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.function.SingletonSupplier;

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

	private static final Logger logger = LoggerFactory.getLogger(SmTransactionAutoConfiguration.class);

	private static final String FENCE = "smFence";

	private static final Duration EPOCH_CHECK_INTERVAL = Duration.ofSeconds(5);

	private static final String MANAGER = "transactionManager";

	/** Lazy, so that its table is created only if a bean injects it. */
	@Bean(FENCE)
	@Lazy
	@ConditionalOnBean(DataSource.class)
	@ConditionalOnMissingBean(FencedTransactions.class)
	Fence smFence(ListableBeanFactory beans, Schema schema, SmProperties properties, StoreDescription store) {
		DataSource database = beans.getBeanProvider(DataSource.class).getIfUnique();
		if (!store.local() && database != null && Schema.isInMemory(database)) {
			logger.warn("The application's database is in the memory of this JVM, so other instances will not see "
					+ "its states and messages. Set 'spring.datasource.url' to a database that all of them share");
		}
		ObjectProvider<PlatformTransactionManager> managers = beans.getBeanProvider(PlatformTransactionManager.class);
		PlatformTransactionManager preferred = managers.getIfUnique();
		if (preferred == null && beans.containsBean(MANAGER)
				&& beans.isTypeMatch(MANAGER, PlatformTransactionManager.class)) {
			preferred = beans.getBean(MANAGER, PlatformTransactionManager.class);
		}
		try {
			return new Fence(new JdbcFencedTransactions(managers.stream().toList(), preferred, schema,
					properties.shards().handlerTimeout().dividedBy(2)));
		}
		catch (SchemaException ex) {
			throw new StartFailureException("Fenced transactions and keyed states cannot start: " + ex.getMessage(),
					"Provide the table, and let the application's user write to it.", ex);
		}
	}

	@Bean
	@Lazy
	@ConditionalOnBean(Fence.class)
	FencedTransactions smFencedTransactions(Fence fence) {
		return fence.transactions();
	}

	/** Lazy, so that its table is created only if a state is declared. */
	@Bean
	@Lazy
	@ConditionalOnBean(Fence.class)
	StateTable smStateTable(Fence fence, Schema schema, OwnedServices services, Ticker ticker,
			SmProperties properties) {
		// reads from memory would not notice a stray instance that uses another store
		ticker.repeat(EPOCH_CHECK_INTERVAL,
				() -> services.settings()
					.forEach((each) -> fence.transactions()
						.compareEpochs(each.service() + properties.coordination().fenceSuffix())));
		try {
			return new JdbcStateTable(fence.transactions(), schema);
		}
		catch (SchemaException ex) {
			throw new StartFailureException("Keyed states cannot start: " + ex.getMessage(),
					"Provide the table, and let the application's user write to it.", ex);
		}
	}

	/** Lazy, so that its table is created only if an inbox is declared. */
	@Bean
	@Lazy
	@ConditionalOnBean(Fence.class)
	MessageTable smMessageTable(Fence fence, Schema schema, SmProperties properties, Environment environment) {
		Identity.warnIfUnnamed("each inbox", properties, environment);
		try {
			return new MessageTable(fence.transactions(), schema, properties.determineService(environment));
		}
		catch (SchemaException ex) {
			throw new StartFailureException("Inboxes cannot start: " + ex.getMessage(),
					"Provide the table, and let the application's user write to it.", ex);
		}
	}

	/** A turn is given up early enough for the caller to learn why. */
	@Bean
	TransactionLocks smTransactionLocks(SmProperties properties, Schema schema, Environment environment) {
		String application = String.join("\n", environment.getProperty("spring.application.name", ""),
				properties.coordination().prefix(), schema.prefix());
		return new TransactionLocks(application, properties.calls().timeout().dividedBy(2));
	}

	@Bean
	SmartInitializingSingleton smTransactionListeners(TransactionLocks locks,
			ObjectProvider<PlatformTransactionManager> managers) {
		return () -> managers.stream().distinct().forEach(locks::listenTo);
	}

	/**
	 * Begins to end the transactions of former owners, and then writes the new epoch to
	 * the table, which may wait for one of them. Only then is the shard added.
	 */
	@Bean
	static ShardCallInterceptor smFencedCallbacks(ConfigurableListableBeanFactory beans) {
		SingletonSupplier<ShardingRuntime> runtime = SingletonSupplier.of(() -> beans.getBean(ShardingRuntime.class));
		SingletonSupplier<StoreDescription> store = SingletonSupplier.of(() -> beans.getBean(StoreDescription.class));
		return ShardCallInterceptor.beforeAdd((shard) -> {
			if (!store.obtain().local()
					&& runtime.obtain().settings(shard.service()).ownership() == OwnershipMode.EXCLUSIVE) {
				beans.getBean(TransactionLocks.class).received(shard);
			}
			if (beans.containsSingleton(FENCE)) {
				JdbcFencedTransactions fence = beans.getBean(FENCE, Fence.class).transactions();
				Optional<ShardManager> manager = Optional.ofNullable(runtime.obtain().managers().get(shard.service()));
				fence.sweep(ManagedShard.of(shard).fencedService(), (service) -> manager.flatMap(ShardManager::known)
					.map((known) -> known.shards().stream().map(ShardInfo::id)));
				try {
					fence.raise(shard, () -> manager.map(ShardManager::held).orElse(Set.of()));
				}
				catch (NestedRuntimeException ex) {
					throw new HandoffBlockedException("the database of its fence fails: " + ex.getMostSpecificCause(),
							ex);
				}
			}
		});
	}

	/** What sm itself uses. The bean that users get may be wrapped in a proxy. */
	record Fence(JdbcFencedTransactions transactions) {
	}

}
