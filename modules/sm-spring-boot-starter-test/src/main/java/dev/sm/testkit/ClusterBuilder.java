package dev.sm.testkit;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;

import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;

import org.springframework.context.ApplicationContext;
import org.springframework.test.context.support.TestPropertySourceUtils;
import org.springframework.util.Assert;

/** Makes a {@link SimulatedCluster}. */
public final class ClusterBuilder {

	String service = "";

	int shards = 8;

	private Duration handlerTimeout = Duration.ofSeconds(20);

	private Duration recoveryGrace = Duration.ZERO;

	Duration sessionTtl = Duration.ofSeconds(10);

	long seed = 1;

	boolean measuredLoad;

	ApplicationContext parent;

	List<Class<?>> classes = List.of();

	List<String> properties = List.of();

	Function<String, ShardCallback> callbacks = (id) -> {
		throw new IllegalStateException("the cluster has no handler: call beans(...) on its builder");
	};

	ClusterBuilder() {
	}

	/**
	 * Sets the application's service, as {@link SmTest#service()} does.
	 * @param name its name
	 * @param shards the number of fixed shards of each service without {@code @ShardIds}
	 * @return this
	 */
	public ClusterBuilder service(String name, int shards) {
		this.service = name;
		this.shards = shards;
		return this;
	}

	/**
	 * Sets {@code sm.shards.handler-timeout}.
	 * @param timeout how long one call of a handler may take
	 * @return this
	 */
	public ClusterBuilder handlerTimeout(Duration timeout) {
		this.handlerTimeout = timeout;
		return this;
	}

	/**
	 * Sets {@code sm.balance.recovery-grace}.
	 * @param grace how long shards stay reserved for a lost participant
	 * @return this
	 */
	public ClusterBuilder recoveryGrace(Duration grace) {
		this.recoveryGrace = grace;
		return this;
	}

	/**
	 * Sets {@code sm.coordination.session-ttl}, the time until a crash is noticed.
	 * @param ttl how long
	 * @return this
	 */
	public ClusterBuilder sessionTtl(Duration ttl) {
		this.sessionTtl = ttl;
		return this;
	}

	/**
	 * Sets the seed of all random choices. The same seed gives the same run.
	 * @param seed any number
	 * @return this
	 */
	public ClusterBuilder seed(long seed) {
		this.seed = seed;
		return this;
	}

	/**
	 * Gives each participant an application context of its own.
	 * @param parent has the beans that all participants share, or {@code null}
	 * @param classes the handler, and the configuration or components that it needs
	 * @return this
	 */
	public ClusterBuilder beans(ApplicationContext parent, Class<?>... classes) {
		this.parent = parent;
		this.classes = List.of(classes);
		return this;
	}

	/**
	 * Sets the properties for the beans of each participant, in place of earlier ones.
	 * @param properties each as {@code key=value}
	 * @return this
	 */
	public ClusterBuilder properties(String... properties) {
		for (String property : TestPropertySourceUtils.convertInlinedPropertiesToMap(properties).keySet()) {
			Assert.isTrue(!property.startsWith("sm."), () -> "A simulated cluster does not read '" + property
					+ "'; use the attributes of @SmTest, or the methods of its builder");
		}
		this.properties = List.of(properties);
		return this;
	}

	/** Gives each participant, by its id, a handler without a context. */
	ClusterBuilder callbacks(Function<String, ShardCallback> callbacks) {
		this.callbacks = callbacks;
		return this;
	}

	/**
	 * Makes the cluster.
	 * @return the cluster, without participants
	 */
	public SimulatedCluster build() {
		return new SimulatedCluster(this);
	}

	ServiceSettings settings(String name, int count) {
		ServiceSettings settings = TestSettings.service(name, count, OwnershipMode.EXCLUSIVE, this.handlerTimeout,
				DropTimeoutPolicy.FENCE, null, 0.1, this.recoveryGrace, true);
		return TestSettings.withMeasuredLoad(settings, this.measuredLoad);
	}

}
