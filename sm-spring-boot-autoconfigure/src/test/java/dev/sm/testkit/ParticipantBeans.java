package dev.sm.testkit;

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
import dev.sm.job.Jobs;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.transaction.FencedTransactions;

import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.Assert;
import org.springframework.util.function.SingletonSupplier;

/**
 * The application context of one simulated participant, and its handler.
 */
final class ParticipantBeans implements AutoCloseable {

	private static final long DURABLE_BYTES = 16 * 1024 * 1024;

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	private final ShardCallback callback;

	private final ShardCallback singleJobs;

	private final JobRuntime jobs;

	private SimulatedParticipant participant;

	private boolean keyed;

	ParticipantBeans(OwnershipSettings settings, SimulatedCluster cluster, ApplicationContext parent,
			List<Class<?>> classes) {
		String service = cluster.settings().service();
		if (parent != null) {
			this.context.setParent(parent);
		}
		this.context.getEnvironment()
			.getPropertySources()
			.addFirst(new MapPropertySource("participant",
					Map.of("sm.participant.id", settings.participantId(), "sm.service", service)));
		this.context.registerBean("virtualClock", VirtualClock.class, cluster::clock, (bean) -> bean.setPrimary(true));
		ParticipantManager manager = new ParticipantManager(service, () -> this.participant, cluster.manager());
		this.context.registerBean("shardManager", ShardManager.class, () -> manager);
		this.context.registerBean("shardRouter", ShardRouter.class,
				() -> new DefaultShardRouter(manager, Map.of(service, cluster.settings().count())));
		this.context.registerBean("fencedTransactions", FencedTransactions.class, () -> transactions(cluster));
		this.jobs = new JobRuntime(
				new ParticipantStore(cluster.site().store(),
						() -> this.participant.connected() && !cluster.site().network().isDown()),
				settings, new VirtualPlatform(cluster.site().time()),
				(name) -> Optional.ofNullable(this.participant).map((known) -> known.describe(name)));
		this.context.registerBean("smJobs", Jobs.class, this.jobs::jobs);
		KeyShards keys = new KeyShards(manager, () -> this.context.getBean(ShardRouter.class), () -> {
			Assert.state(cluster.settings().count() > 0, "A KeyedState needs fixed shards");
			this.keyed = true;
		});
		MemoryStates memory = new MemoryStates(() -> cluster.states().repository().use(service));
		this.context.registerBean("smMemoryStates", MemoryStates.class, () -> memory);
		this.context.registerBean("keyedStates", KeyedStates.class,
				() -> new DefaultKeyedStates(keys, memory, (name, kind) -> {
				}, durable(cluster, keys)));
		this.context.register(classes.toArray(Class<?>[]::new));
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

	/** Real ones where the test brings a database, else ones for fakes. */
	private FencedTransactions transactions(SimulatedCluster cluster) {
		DataSource dataSource = this.context.getBeanProvider(DataSource.class).getIfUnique();
		PlatformTransactionManager manager = this.context.getBeanProvider(PlatformTransactionManager.class)
			.getIfUnique();
		return (dataSource != null && manager != null)
				? new JdbcFencedTransactions(List.of(manager), manager, new Schema("SM_", true), Duration.ofSeconds(10))
				: cluster.transactions();
	}

	/** In the test's database if it brings one, else in the cluster's memory. */
	private DefaultKeyedStates.Durable durable(SimulatedCluster cluster, KeyShards keys) {
		Supplier<DefaultKeyedStates.Durable> states = SingletonSupplier
			.of(() -> (this.context.getBean(FencedTransactions.class) instanceof JdbcFencedTransactions fence)
					? new DurableStates(fence, new Schema("SM_", true), keys::require, DURABLE_BYTES)
					: new SimulatedDurableStates(cluster.durableValues(), keys));
		return new DefaultKeyedStates.Durable() {
			@Override
			public <V> KeyedState<V> create(String name, Class<V> type) {
				return states.get().create(name, type);
			}
		};
	}

	private ShardCallback raisingEpochs(ShardCallback callback) {
		FencedTransactions transactions = this.context.getBean(FencedTransactions.class);
		return ShardCallInterceptor.beforeAdd((shard) -> {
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

		private VirtualPlatform(Timeline time) {
			this.time = time;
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
