package dev.sm.testkit;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import javax.sql.DataSource;

import dev.sm.internal.handler.Scheduling;
import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.handler.fence.JdbcFencedTransactions;
import dev.sm.internal.ownership.ShardCallInterceptor;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.routing.DefaultShardRouter;
import dev.sm.internal.schema.Schema;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.transaction.FencedTransactions;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * The application context of one simulated participant, and its handler.
 */
final class ParticipantBeans implements AutoCloseable {

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();

	private final ShardCallback callback;

	private SimulatedParticipant participant;

	ParticipantBeans(String participantId, SimulatedCluster cluster, ApplicationContext parent,
			List<Class<?>> classes) {
		String service = cluster.settings().service();
		if (parent != null) {
			this.context.setParent(parent);
		}
		this.context.getEnvironment()
			.getPropertySources()
			.addFirst(new MapPropertySource("participant",
					Map.of("sm.participant.id", participantId, "sm.service", service)));
		this.context.registerBean("virtualClock", VirtualClock.class, cluster::clock, (bean) -> bean.setPrimary(true));
		ParticipantManager manager = new ParticipantManager(service, () -> this.participant, cluster.manager());
		this.context.registerBean("shardManager", ShardManager.class, () -> manager);
		this.context.registerBean("shardRouter", ShardRouter.class,
				() -> new DefaultShardRouter(manager, Map.of(service, cluster.settings().count())));
		this.context.registerBean("fencedTransactions", FencedTransactions.class, () -> transactions(cluster));
		this.context.register(classes.toArray(Class<?>[]::new));
		this.context.refresh();
		Map<String, ShardCallback> callbacks = ShardHandlers
			.of(this.context, service, (name) -> scheduling(cluster), cluster.states())
			.callbacks();
		if (!callbacks.containsKey(service)) {
			this.context.close();
			throw new IllegalArgumentException("one of " + classes + " must be a @ShardHandler of service '" + service
					+ "' (there are handlers of " + callbacks.keySet() + ")");
		}
		this.callback = raisingEpochs(callbacks.get(service));
	}

	private Scheduling scheduling(SimulatedCluster cluster) {
		VirtualScheduler scheduler = new VirtualScheduler(cluster.site().time(), cluster.clock(),
				(task) -> this.participant.run(task));
		return new Scheduling(scheduler, ObservationRegistry.NOOP, cluster.runs(), cluster.settings().handlerTimeout());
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

	private ShardCallback raisingEpochs(ShardCallback callback) {
		FencedTransactions transactions = this.context.getBean(FencedTransactions.class);
		return ShardCallInterceptor.beforeAdd((shard) -> {
			if (transactions instanceof JdbcFencedTransactions jdbc) {
				jdbc.raise(shard);
			}
			else if (transactions instanceof SimulatedTransactions simulated) {
				simulated.raise(shard);
			}
		}).around(callback);
	}

	void belongTo(SimulatedParticipant participant) {
		this.participant = participant;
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

}
