package dev.sm.testkit;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

import javax.sql.DataSource;

import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.handler.fence.DurableStates;
import dev.sm.internal.handler.fence.JdbcFencedTransactions;
import dev.sm.internal.job.JobMethod;
import dev.sm.internal.job.JobMethods;
import dev.sm.internal.job.JobPlatform;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ShardCallInterceptor;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.routing.DefaultShardRouter;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.simulation.Timeline;
import dev.sm.internal.state.keyed.DefaultKeyedStates;
import dev.sm.internal.state.keyed.KeyShards;
import dev.sm.internal.state.keyed.MemoryStates;
import dev.sm.job.JobRun;
import dev.sm.job.Jobs;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.transaction.FencedTransactions;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.autoconfigure.context.ConfigurationPropertiesAutoConfiguration;
import org.springframework.boot.autoconfigure.context.PropertyPlaceholderAutoConfiguration;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.boot.test.context.ConfigDataApplicationContextInitializer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.test.context.support.TestPropertySourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.Assert;
import org.springframework.util.function.SingletonSupplier;

/**
 * The application context of one simulated participant, and its handler.
 */
final class ParticipantBeans implements AutoCloseable {

	private static final long DURABLE_BYTES = 16 * 1024 * 1024;

	private static final String FENCE = "fencedTransactions";

	/** The application's own tables have epochs from the real time, which are higher. */
	private static final Schema SCHEMA = new Schema("SM_TEST_", true);

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	private final ShardCallback callback;

	private final ShardCallback singleJobs;

	private final JobRuntime jobs;

	private SimulatedParticipant participant;

	private boolean keyed;

	ParticipantBeans(OwnershipSettings settings, SimulatedCluster cluster, ApplicationContext parent,
			List<Class<?>> classes, List<String> properties) {
		String service = cluster.settings().service();
		prepareEnvironment(parent, properties);
		this.context.getEnvironment()
			.getPropertySources()
			.addFirst(new MapPropertySource("participant",
					Map.of("sm.participant.id", settings.participantId(), "sm.service", service)));
		register("virtualClock", VirtualClock.class, cluster::clock);
		ParticipantManager manager = new ParticipantManager(service, () -> this.participant, cluster.manager());
		register("shardManager", ShardManager.class, () -> manager);
		register("shardRouter", ShardRouter.class,
				() -> new DefaultShardRouter(manager, Map.of(service, cluster.settings().count())));
		register(FENCE, FencedTransactions.class, () -> transactions(cluster));
		this.jobs = new JobRuntime(
				new ParticipantStore(cluster.site().store(),
						() -> this.participant.connected() && !cluster.site().network().isDown()),
				settings, new VirtualPlatform(cluster),
				(name) -> Optional.ofNullable(this.participant).map((known) -> known.describe(name)), true);
		// tells sm in the test's context that these jobs are taken care of
		this.context.getBeanFactory().registerSingleton("smJobRuntime", this.jobs);
		register("smJobs", Jobs.class, this.jobs::jobs);
		KeyShards keys = new KeyShards(manager, () -> this.context.getBean(ShardRouter.class), () -> {
			Assert.state(cluster.settings().count() > 0, "A KeyedState needs fixed shards");
			this.keyed = true;
		});
		MemoryStates memory = new MemoryStates(() -> cluster.states().repository().use(service));
		register("smMemoryStates", MemoryStates.class, () -> memory);
		register("keyedStates", KeyedStates.class, () -> new DefaultKeyedStates(keys, memory, (name, kind) -> {
		}, durable(cluster, keys)));
		this.context.register(classes.toArray(Class<?>[]::new));
		this.context.register(PropertyPlaceholderAutoConfiguration.class,
				ConfigurationPropertiesAutoConfiguration.class, ParticipantTransactions.class);
		this.context.refresh();
		VirtualScheduler scheduler = new VirtualScheduler(cluster.site().time(), cluster.clock(),
				(task) -> this.participant.run(task));
		Map<String, ShardCallback> callbacks = new TreeMap<>(
				ShardHandlers.of(this.context, service, () -> scheduler, cluster.states()).callbacks());
		ShardCallback withoutHandler = ShardHandlers.withoutHandler(this.context, service, () -> scheduler,
				cluster.states());
		if (this.keyed) {
			callbacks.putIfAbsent(service, withoutHandler);
		}
		this.jobs.find(List.of(this.context.getBeanFactory()), service)
			.stream()
			.map(JobMethod::service)
			.distinct()
			.forEach((name) -> callbacks.put(name, this.jobs.callback(name, callbacks.get(name))));
		ShardCallback singleJobs = callbacks.remove(JobMethods.singleJobsOf(service));
		if (!callbacks.containsKey(service) && (singleJobs == null || !callbacks.isEmpty())) {
			this.context.close();
			throw new IllegalArgumentException("one of " + classes + " must be a @ShardHandler of service '" + service
					+ "', or have a job or a keyed state (there are handlers of " + callbacks.keySet() + ")");
		}
		this.callback = raisingEpochs(callbacks.getOrDefault(service, withoutHandler));
		this.singleJobs = (singleJobs != null) ? raisingEpochs(singleJobs) : null;
	}

	private void prepareEnvironment(ApplicationContext parent, List<String> properties) {
		ConfigurableEnvironment environment = this.context.getEnvironment();
		if (parent != null) {
			// the parent's sources keep their order
			environment.getPropertySources()
				.forEach((source) -> environment.getPropertySources().remove(source.getName()));
			this.context.setParent(parent);
		}
		environment.getPropertySources()
			.addFirst(new MapPropertySource("smTest",
					TestPropertySourceUtils.convertInlinedPropertiesToMap(properties.toArray(String[]::new))));
		ConfigurationPropertySources.attach(environment);
		if (parent == null || parent.getBeanNamesForType(ApplicationArguments.class).length == 0) {
			new ConfigDataApplicationContextInitializer().initialize(this.context);
		}
		environment.setConversionService(new ApplicationConversionService());
		this.context.getBeanFactory().setConversionService(environment.getConversionService());
	}

	/** Registers a lazy bean that wins over one of the test's context. */
	private <T> void register(String name, Class<T> type, Supplier<T> bean) {
		this.context.registerBean(name, type, bean, (definition) -> {
			definition.setPrimary(true);
			definition.setLazyInit(true);
		});
	}

	/** Real ones where the test brings a database, else ones for fakes. */
	private FencedTransactions transactions(SimulatedCluster cluster) {
		List<DataSource> databases = this.context.getBeanProvider(DataSource.class).stream().toList();
		if (databases.isEmpty()) {
			return cluster.transactions();
		}
		if (cluster.beginUsingDatabase()) {
			databases.stream()
				.filter((database) -> !(database instanceof AbstractRoutingDataSource))
				.forEach((database) -> {
					clear(database, SCHEMA.named("sm_shard_epoch"));
					clear(database, SCHEMA.named("sm_keyed_state"));
				});
		}
		Map<String, PlatformTransactionManager> managers = BeanFactoryUtils.beansOfTypeIncludingAncestors(this.context,
				PlatformTransactionManager.class);
		PlatformTransactionManager preferred = this.context.getBeanProvider(PlatformTransactionManager.class)
			.getIfUnique(() -> managers.get("transactionManager"));
		return new JdbcFencedTransactions(managers.values(), preferred, SCHEMA, Duration.ofSeconds(10));
	}

	/** Each cluster begins at the same time, so an earlier test would fence it off. */
	private static void clear(DataSource database, String table) {
		try (Connection connection = database.getConnection(); Statement statement = connection.createStatement()) {
			statement.execute("delete from " + table);
			if (!connection.getAutoCommit()) {
				connection.commit();
			}
		}
		catch (SQLException ex) {
			if (!Schema.isUnusable(ex)) {
				throw new IllegalStateException("The table '" + table + "' could not be emptied for this test", ex);
			}
		}
	}

	/** In the test's database if it brings one, else in the cluster's memory. */
	private DefaultKeyedStates.Durable durable(SimulatedCluster cluster, KeyShards keys) {
		Supplier<DefaultKeyedStates.Durable> states = SingletonSupplier
			.of(() -> (this.context.getBean(FencedTransactions.class) instanceof JdbcFencedTransactions fence)
					? new DurableStates(fence, SCHEMA, keys::require, DURABLE_BYTES)
					: new SimulatedDurableStates(cluster.durableValues(), keys));
		return new DefaultKeyedStates.Durable() {
			@Override
			public <V> KeyedState<V> create(String name, Class<V> type) {
				return states.get().create(name, type);
			}
		};
	}

	private ShardCallback raisingEpochs(ShardCallback callback) {
		return ShardCallInterceptor.beforeAdd((shard) -> {
			Object transactions = this.context.getBeanFactory().getSingleton(FENCE);
			if (transactions instanceof JdbcFencedTransactions jdbc) {
				jdbc.raise(shard, List::of);
			}
			else if (transactions instanceof SimulatedTransactions simulated) {
				simulated.raise(shard);
			}
		}).around(callback);
	}

	void belongTo(SimulatedParticipant participant) {
		this.participant = participant;
		this.jobs.start();
	}

	/** The callback for the service of single jobs, or {@code null} if there are none. */
	ShardCallback singleJobs() {
		return this.singleJobs;
	}

	ShardCallback callback() {
		return this.callback;
	}

	<T> T bean(Class<T> type) {
		return this.context.getBean(type);
	}

	@Override
	public void close() {
		this.context.close();
	}

	/** Runs jobs on the test's thread, so a run takes no virtual time. */
	private final class VirtualPlatform implements JobPlatform {

		private final Timeline time;

		private final SimulatedCluster cluster;

		private VirtualPlatform(SimulatedCluster cluster) {
			this.time = cluster.site().time();
			this.cluster = cluster;
		}

		@Override
		public boolean isClockSettable() {
			return false;
		}

		@Override
		public void threw(JobRun run, Throwable error) {
			// a run that has lost its shard is cut off, and the next owner repeats it
			if (run.shard().held()) {
				this.cluster.failed(new SimulatedCluster.FailedRun(ParticipantBeans.this.participant.id(), run, error));
			}
		}

		@Override
		public long now() {
			return this.time.now();
		}

		@Override
		public void later(long nanos, Runnable task) {
			this.time.after(nanos, () -> ParticipantBeans.this.participant.run(task));
		}

		@Override
		public void execute(Runnable task) {
			later(0, task);
		}

	}

}
