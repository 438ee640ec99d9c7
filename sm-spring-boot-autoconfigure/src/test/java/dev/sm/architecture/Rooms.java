package dev.sm.architecture;

import java.util.List;
import java.util.Map;

import static java.util.Map.entry;

/**
 * The tables of {@code design/architecture.md}. Packages are written as ArchUnit writes
 * them, below {@code dev.sm}.
 */
final class Rooms {

	/**
	 * The rooms below {@code internal}, from the top floor down. A room uses the API and
	 * the floors below its own.
	 */
	static final List<List<String>> FLOORS = List.of(List.of("operations"), List.of("services"),
			List.of("call", "routing", "loadbalancer", "handler", "job", "state", "backplane"),
			List.of("cache", "message"), List.of("fence", "peer"), List.of("keyed"), List.of("ownership"),
			List.of("coordination", "storage"), List.of("schema", "json"),
			List.of("concurrent", "jdbc", "start", "text"));

	/** Packages with one adapter each. Only the wiring uses them. */
	static final List<String> ADAPTERS = List.of("internal.coordination.local", "internal.coordination.etcd",
			"internal.coordination.consul", "internal.coordination.raft", "internal.coordination.jdbc",
			"internal.coordination.redis", "internal.storage.memory", "internal.storage.redis", "internal.storage.jdbc",
			"internal.cache.json", "internal.cache.near", "internal.cache.spring", "internal.loadbalancer",
			"internal.backplane.cache", "internal.backplane.stomp");

	/**
	 * Libraries that an application may lack, and where they may be used besides the
	 * wiring.
	 */
	static final Map<String, List<String>> OPTIONAL_LIBRARIES = Map.ofEntries(
			entry("io.etcd..", List.of("internal.coordination.etcd")),
			entry("org.apache.ratis..", List.of("internal.coordination.raft")),
			entry("org.springframework.cloud..", List.of("internal.loadbalancer..", "internal.services..")),
			entry("org.postgresql..", List.of("internal.jdbc", "internal.*.jdbc")),
			entry("redis.clients..", List.of("internal.coordination.redis")),
			entry("io.lettuce..", List.of("internal.*.redis")),
			entry("org.springframework.data.redis..", List.of("cache", "internal.*.redis", "internal.cache.spring")),
			entry("com.zaxxer..", List.of("internal.jdbc", "internal.*.jdbc")),
			entry("org.springframework.jdbc..",
					List.of("internal.jdbc", "internal.*.jdbc", "internal.fence", "internal.state.table",
							"internal.state.group", "internal.state.rows", "internal.message..", "internal.keyed.sql")),
			entry("org.springframework.security..", List.of("internal.call", "internal.concurrent")),
			entry("io.micrometer.context..", List.of("internal.keyed")),
			entry("com.github.benmanes..", List.of("internal.cache.near", "internal.backplane.cache")),
			entry("org.springframework.messaging..", List.of("internal.backplane.stomp")),
			entry("org.springframework.web.socket..", List.of("internal.backplane.stomp")),
			entry("tools.jackson..",
					List.of("json", "internal.json", "internal.call", "internal.message", "internal.cache.json",
							"internal.backplane..", "internal.coordination.consul", "internal.services..",
							"internal.operations..")),
			entry("io.micrometer.core..", List.of("internal.operations..")),
			entry("jakarta.servlet..", List.of("internal.services..", "internal.operations..")), entry("reactor..",
					List.of("internal.call", "internal.loadbalancer..", "internal.storage.redis", "internal.job")));

	/** Pure values and functions, which use no part of Spring. */
	static final List<String> PURE = List.of("continuum", "shard", "internal.ownership.planner");

	/** Packages that a simulation runs. Time, threads and chance are arguments there. */
	static final List<String> SIMULATED = List.of("continuum", "shard", "internal.coordination",
			"internal.ownership.planner", "internal.ownership.document", "internal.ownership.view",
			"internal.ownership.participant", "internal.ownership.controller", "internal.job.machine",
			"internal.cache.node", "internal.cache.topology", "internal.cache.command", "internal.cache.replication",
			"internal.cache.pool", "internal.cache.loading", "internal.cache.migration", "internal.backplane.protocol");

	/** Classes in those packages that a simulation replaces. */
	static final List<String> NOT_SIMULATED = List.of("MigrationRuntime", "InitialPhaseLoader", "PoolTimer");

	private Rooms() {
	}

}
