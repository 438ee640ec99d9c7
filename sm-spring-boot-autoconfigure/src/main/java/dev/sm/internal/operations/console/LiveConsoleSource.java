package dev.sm.internal.operations.console;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolDescription;
import dev.sm.cache.PoolMigrations;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.manager.ServiceDescription;
import org.jspecify.annotations.Nullable;

/**
 * Source that reads the state of the running application. It checks the nodes in the
 * background, and returns their last result meanwhile. Not thread-safe.
 */
public final class LiveConsoleSource implements ConsoleSource {

	private final Supplier<SessionState> session;

	private final ShardingRuntime runtime;

	/** They stay on the page, which must show it if all their participants are lost. */
	private final Set<String> everUsed = new HashSet<>();

	private final OperatorService operator;

	private final Supplier<@Nullable PoolMigrations> migrations;

	private final Timeline timeline;

	private final NodeTraffic traffic;

	private final Map<String, String> addresses;

	private final Map<String, CompletableFuture<PoolDescription>> probes = new HashMap<>();

	private final Map<String, PoolDescription> lastProbed = new HashMap<>();

	private List<NodeMetrics> nodes = List.of();

	private long countedAtEpochMillis;

	/**
	 * @param operator provides the pools that are in use. Other pools must not be
	 * started, because an unused default pool may have no table, which would make the
	 * health status {@code DOWN}
	 * @param migrations supplies {@code null} if the pools cannot migrate; called lazily,
	 * because the call may create the pools
	 * @param addresses the address of each node, by {@code pool/node}, without secrets
	 */
	public LiveConsoleSource(Supplier<SessionState> session, ShardingRuntime runtime, OperatorService operator,
			Supplier<@Nullable PoolMigrations> migrations, Timeline timeline, NodeTraffic traffic,
			Map<String, String> addresses) {
		this.session = session;
		this.runtime = runtime;
		this.operator = operator;
		this.migrations = migrations;
		this.timeline = timeline;
		this.traffic = traffic;
		this.addresses = Map.copyOf(addresses);
	}

	@Override
	public ConsoleView view() {
		SessionState session = this.session.get();
		this.timeline.recordSessionState(session.valid(), (session.error() != null) ? session.error() : "");
		Map<String, ServiceDescription> described = new LinkedHashMap<>();
		this.runtime.managers().forEach((name, manager) -> described.put(name, manager.describe()));
		for (String name : described.keySet()) {
			if (!this.runtime.isUnused(name)) {
				this.everUsed.add(name);
			}
		}
		described.keySet().retainAll(this.everUsed);
		Map<String, PoolDescription> pools = new LinkedHashMap<>();
		Map<String, MigrationStatus> states = new LinkedHashMap<>();
		for (String name : this.operator.pools()) {
			PoolMigrations migrations = this.migrations.get();
			PoolDescription pool = probeAndGetLastResult(name);
			if (pool != null) {
				pools.put(name, pool);
			}
			if (migrations != null) {
				states.put(name, migrations.status(name));
			}
		}
		updateNodeMetrics(pools);
		return new ConsoleView(session, described, pools, states, this.nodes, this.timeline.entries(),
				this.timeline.takeHandoffs());
	}

	/**
	 * Returns the last state of a pool's nodes, or {@code null} before the first result.
	 */
	private @Nullable PoolDescription probeAndGetLastResult(String name) {
		CompletableFuture<PoolDescription> probe = this.probes.get(name);
		if (probe == null || probe.isDone()) {
			if (probe != null && !probe.isCompletedExceptionally()) {
				this.lastProbed.put(name, probe.join());
			}
			this.probes.put(name, this.operator.pool(name).probe());
		}
		return this.lastProbed.get(name);
	}

	private void updateNodeMetrics(Map<String, PoolDescription> pools) {
		long nowEpochMillis = System.currentTimeMillis();
		double seconds = (nowEpochMillis - this.countedAtEpochMillis) / 1000.0;
		if (seconds < Samples.INTERVAL.toSeconds()) {
			return;
		}
		List<NodeMetrics> nodes = new ArrayList<>();
		pools.forEach((pool, description) -> description.nodes().forEach((node) -> {
			NodeTraffic.Taken taken = this.traffic.take(pool, node.name());
			double rate = (this.countedAtEpochMillis == 0) ? 0 : taken.commands() / seconds;
			nodes.add(new NodeMetrics(pool, node.name(), this.addresses.get(pool + "/" + node.name()),
					Math.round(rate * 10) / 10.0, taken.p99Millis()));
		}));
		this.countedAtEpochMillis = nowEpochMillis;
		this.nodes = nodes;
	}

}
