package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

import javax.sql.DataSource;

import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.StoredNames;
import dev.sm.internal.fence.TransactionListeners;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.operations.diagnostics.Orphans;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.internal.ownership.runtime.ShardLookup;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.schema.SchemaException;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.state.StateRuntime;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.StateTable;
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
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcOperations;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Auto-configuration of fenced transactions, and of the tables of keyed states and
 * inboxes, if the application has a transaction manager. Each table is created only if
 * the application uses a feature that needs it.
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

	private static final String FENCE_BEAN = "smFence";

	/**
	 * How often an instance with keyed states looks for higher epochs in the database.
	 */
	private static final Duration EPOCH_CHECK_INTERVAL = Duration.ofSeconds(5);

	/**
	 * The bean that begins fenced transactions if none of several managers is primary.
	 */
	private static final String DEFAULT_MANAGER_BEAN = "transactionManager";

	/**
	 * Lazy, so that the table of epochs is created only if a bean needs fenced
	 * transactions, a state or an inbox.
	 */
	@Bean(FENCE_BEAN)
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
		PlatformTransactionManager unique = managers.getIfUnique();
		boolean useDefault = unique == null && beans.containsBean(DEFAULT_MANAGER_BEAN)
				&& beans.isTypeMatch(DEFAULT_MANAGER_BEAN, PlatformTransactionManager.class);
		PlatformTransactionManager preferred = useDefault
				? beans.getBean(DEFAULT_MANAGER_BEAN, PlatformTransactionManager.class) : unique;
		return requireTable("Fenced transactions and keyed states",
				() -> new Fence(new JdbcFencedTransactions(managers.stream().toList(), preferred, schema,
						properties.shards().handlerTimeout().dividedBy(2))));
	}

	@Bean
	@Lazy
	@ConditionalOnBean(Fence.class)
	@DependsOn("smDatabaseMonitor")
	FencedTransactions smFencedTransactions(Fence fence) {
		return fence.transactions();
	}

	@Bean
	@Lazy
	@ConditionalOnBean(Fence.class)
	DatabaseMonitor smDatabaseMonitor(Fence fence, Schema schema, BackgroundScheduler scheduler) {
		DatabaseMonitor monitor = new DatabaseMonitor(fence.transactions(), schema, scheduler::nanoTime);
		scheduler.repeat(DatabaseMonitor.TICK_INTERVAL, monitor::tick);
		return monitor;
	}

	/** Lazy, so that only an application with a state or an inbox looks for orphans. */
	@Bean
	@Lazy
	@ConditionalOnBean(Fence.class)
	Orphans smOrphans(Fence fence, Schema schema, ShardingRuntime runtime, StateRuntime states, MessageRuntime messages,
			ObjectProvider<MessageTable> messageTable, BackgroundScheduler scheduler, SmProperties properties,
			Environment environment) {
		Orphans orphans = new Orphans(runtime, states, messages, new StoredNames(fence.transactions(), schema),
				messageTable::getObject, properties.determineService(environment));
		scheduler.repeat(Orphans.TICK_INTERVAL, orphans::tick);
		return orphans;
	}

	@Bean
	TenantCheck smTenantCheck(ApplicationContext context, SmProperties properties) {
		return new TenantCheck(context, properties.keysIncludeTenant());
	}

	/** Lazy, so that its table is created only if a state is declared. */
	@Bean
	@Lazy
	@ConditionalOnBean(Fence.class)
	@DependsOn("smOrphans")
	StateTable smStateTable(Fence fence, DatabaseMonitor monitor, Schema schema, OwnedServices services,
			BackgroundScheduler scheduler, SmProperties properties, ConfigurableEnvironment environment,
			TenantCheck tenants) {
		tenants.storesKeys();
		refuseFenceSuffix("Keyed states", properties, environment);
		// States are read from memory, without a fence. Without this check, they would
		// stay stale if a misconfigured instance with another coordination store wrote to
		// the same database under a higher epoch.
		scheduler.repeat(EPOCH_CHECK_INTERVAL,
				() -> services.settings()
					.forEach((each) -> fence.transactions()
						.giveUpOvertakenShards(each.service() + properties.coordination().fenceSuffix())));
		return requireTable("Keyed states", () -> new JdbcStateTable(fence.transactions(), monitor, schema));
	}

	/** Lazy, so that its table is created only if an inbox is declared. */
	@Bean
	@Lazy
	@ConditionalOnBean(Fence.class)
	@DependsOn("smOrphans")
	MessageTable smMessageTable(Fence fence, DatabaseMonitor monitor, Schema schema, SmProperties properties,
			ConfigurableEnvironment environment, TenantCheck tenants) {
		tenants.storesKeys();
		refuseFenceSuffix("Inboxes", properties, environment);
		Identity.warnIfUnnamed("each inbox", properties, environment);
		return requireTable("Inboxes", () -> new MessageTable(fence.transactions(), monitor, schema,
				properties.determineService(environment)));
	}

	/**
	 * Fails the start if deployments are set up to share the rows of a feature without
	 * fencing each other off. Each would miss the other's updates, and take its messages.
	 * The contexts of an application's tests may do so, because they take turns.
	 */
	private static void refuseFenceSuffix(String feature, SmProperties properties,
			ConfigurableEnvironment environment) {
		String suffix = properties.coordination().fenceSuffix();
		if (!suffix.isEmpty() && !environment.getPropertySources().contains("smTestDefaults")) {
			throw new StartFailureException(
					feature + " need one owner for each key, and 'sm.coordination.fence-suffix' ('" + suffix
							+ "') lets another deployment own the same rows.",
					"Remove that property, and give each deployment its own 'sm.jdbc.table-prefix'.", null);
		}
	}

	/** Creates an object that needs a table, or fails the start with a remedy. */
	private static <T> T requireTable(String feature, Supplier<T> factory) {
		try {
			return factory.get();
		}
		catch (SchemaException ex) {
			throw new StartFailureException(feature + " cannot start: " + ex.getMessage(),
					"Prepare the database as described above, and start again.", ex);
		}
	}

	@Bean
	TransactionListeners smTransactionLocks(SmProperties properties, Schema schema, Environment environment) {
		String applicationId = String.join("\n", SettingsBinder.applicationName(environment),
				properties.coordination().prefix(), schema.prefix());
		return new TransactionListeners(applicationId);
	}

	/** Adds sm's listeners to all transaction managers, once these have been created. */
	@Bean
	SmartInitializingSingleton smTransactionListeners(TransactionListeners listeners,
			ObjectProvider<PlatformTransactionManager> managers) {
		return () -> managers.stream().distinct().forEach(listeners::listenTo);
	}

	/**
	 * Prepares the database before a shard is added. It begins to end the transactions
	 * that former owners have left open, and then raises the shard's epoch. The order
	 * matters, because raising the epoch may have to wait for one of those transactions.
	 */
	@Bean
	static ShardLifecycleInterceptor smFencedCallbacks(ConfigurableListableBeanFactory beans) {
		SingletonSupplier<ShardingRuntime> runtime = SingletonSupplier.of(() -> beans.getBean(ShardingRuntime.class));
		SingletonSupplier<StoreDescription> store = SingletonSupplier.of(() -> beans.getBean(StoreDescription.class));
		return ShardLifecycleInterceptor.beforeAdd((shard) -> {
			// Another instance's transaction is an orphan only if a shard has one owner
			// at a time. With a local store, other instances are independent of this one.
			if (!store.obtain().local()
					&& runtime.obtain().settings(shard.service()).ownership() == OwnershipMode.EXCLUSIVE) {
				beans.getBean(TransactionListeners.class).shardReceived(shard);
			}
			// the fence is lazy, and must not be created here if nothing else uses it
			if (beans.containsSingleton(FENCE_BEAN)) {
				JdbcFencedTransactions fence = beans.getBean(FENCE_BEAN, Fence.class).transactions();
				Optional<ShardManager> manager = Optional.ofNullable(runtime.obtain().managers().get(shard.service()));
				fence.sweep(ManagedShard.of(shard).fencedService(), (service) -> manager.flatMap(ShardManager::known)
					.map((known) -> known.shards().stream().map(ShardInfo::id)));
				fence.raise(shard, () -> new ShardLookup(runtime.obtain()).owned(shard.service()));
			}
		});
	}

	/**
	 * Holds the fenced transactions for sm's own beans, which need the concrete class.
	 * The {@link FencedTransactions} bean that applications get may be wrapped in a
	 * proxy.
	 */
	static final class Fence {

		private final JdbcFencedTransactions transactions;

		Fence(JdbcFencedTransactions transactions) {
			this.transactions = transactions;
		}

		JdbcFencedTransactions transactions() {
			return this.transactions;
		}

	}

}
