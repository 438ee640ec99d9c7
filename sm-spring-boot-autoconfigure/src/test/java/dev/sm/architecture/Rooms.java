package dev.sm.architecture;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The rooms of {@code docs/architecture.md} as a table: what each package may use inside
 * sm and outside. Packages without a row are views or wiring and are ruled separately.
 */
final class Rooms {

	/** What every room may use. */
	static final List<String> EVERYWHERE = List.of("java..", "javax.net.ssl..", "org.slf4j..",
			"org.jspecify.annotations..");

	/** The package that every other one may use. */
	private static final String SHARED = "concurrent";

	private static final String[] CORE_OF_SPRING = { "org.springframework.dao..", "org.springframework.core" };

	private static final Map<String, Room> TABLE = new LinkedHashMap<>();

	static {
		edge(SHARED);
		room("continuum").outside("com.dynatrace.hash4j..");
		room("shard");
		inner("shard.planner", "Participant", "Plan", "PlanOptions", "PlanRequest", "Planner").inside("shard");
		room("hedging");
		room("coordination");
		adapter("coordination.local").inside("coordination");
		adapter("coordination.etcd").inside("coordination")
			.outside("io.etcd.jetcd..", "io.grpc..", "io.netty..", "io.vertx..", "com.google..", "dev.failsafe..");
		adapter("coordination.consul").inside("coordination")
			.outside("org.springframework.http..", "org.springframework.web..", "tools.jackson..",
					"com.fasterxml.jackson.annotation..");
		adapter("coordination.raft").inside("coordination").outside("org.apache.ratis..");
		adapter("coordination.jdbc").inside("coordination")
			.outside("javax.sql..", "com.zaxxer.hikari..", "org.springframework.jdbc..", "org.springframework.dao..",
					"org.springframework.transaction..", "org.springframework.core..", "org.springframework.util",
					"org.postgresql");
		adapter("coordination.redis").inside("coordination")
			.outside("org.springframework.data.redis..", "io.lettuce..", "org.springframework.dao..",
					"org.springframework.core.io..");
		room("membership").inside("coordination");
		room("manager").inside("shard", "shard.planner", "coordination");
		inner("manager.document").inside("manager", "shard", "shard.planner", "coordination");
		inner("manager.state").inside("manager.document", "shard", "membership", "coordination");
		inner("manager.participant").inside("manager", "manager.document", "manager.state", "shard", "membership",
				"coordination");
		inner("manager.controller").inside("manager", "manager.document", "manager.state", "shard", "shard.planner",
				"membership", "coordination");
		inner("manager.runtime", "ShardingRuntime").inside("manager", "manager.document", "manager.state",
				"manager.participant", "manager.controller", "shard", "shard.planner", "membership", "coordination");
		room("storage");
		adapter("storage.memory").inside("storage");
		adapter("storage.redis").inside("storage")
			.outside("io.lettuce..", "io.netty..", "reactor..", "org.springframework.data.redis..");
		adapter("storage.jdbc").inside("storage")
			.outside("javax.sql..", "com.zaxxer.hikari..", "org.springframework.jdbc..",
					"org.springframework.core.io..");
		cacheRooms();
		edge("handler.state").inside("shard", "manager", "cache")
			.outside("org.springframework..", "javax.sql..", "jakarta.servlet..", "javax.crypto..",
					"org.apache.hc.core5..");
		room("handler").inside("shard", "manager", "handler.state")
			.outside("org.springframework..", "io.micrometer.observation..");
		room("transaction").inside("shard", "manager")
			.outside("javax.sql..", "org.springframework.core.io", "org.springframework.dao..",
					"org.springframework.jdbc..", "org.springframework.transaction..");
		edge("handler.program").inside("shard", "manager").outside("org.springframework.boot.json..");
		room("routing").inside("continuum", "shard", "manager");
		edge("routing.key").outside("org.springframework.expression..");
		edge("routing.web").inside("routing", "routing.key", "continuum", "shard")
			.outside("org.springframework..", "jakarta.servlet..", "javax.crypto..", "javax.net.ssl..",
					"io.micrometer.observation..", "org.apache.hc.core5..", "org.apache.catalina..",
					"org.apache.coyote..", "org.apache.tomcat..");
		edge("routing.webflux").inside("routing", "routing.key", "routing.web", "shard")
			.outside("org.springframework..", "reactor..", "org.reactivestreams..", "io.netty..",
					"org.apache.hc.core5.http..");
		edge("routing.client").inside("routing", "continuum")
			.outside("org.springframework..", "reactor.core..", "reactor.util..", "io.micrometer.observation..");
		edge("routing.loadbalancer").inside("routing", "routing.key", "continuum", "hedging")
			.outside("org.springframework..", "reactor.core..", "org.reactivestreams..");
		room("pushgateway").inside("routing.key", "continuum", "coordination", "shard")
			.outside("org.springframework..", "jakarta.servlet..", "tools.jackson..");
	}

	private static void cacheRooms() {
		room("cache").inside("continuum", "storage", "shard").outside(CORE_OF_SPRING);
		inner("cache.node").inside("cache", "storage").outside(CORE_OF_SPRING);
		inner("cache.topology").inside("cache", "cache.node", "continuum", "storage", "coordination");
		inner("cache.command").inside("cache", "cache.node", "cache.topology", "storage").outside(CORE_OF_SPRING);
		inner("cache.replication").inside("cache", "cache.node", "cache.topology", "hedging", "storage")
			.outside(CORE_OF_SPRING);
		inner("cache.pool")
			.inside("cache", "cache.node", "cache.topology", "cache.command", "cache.replication", "continuum",
					"storage")
			.outside(CORE_OF_SPRING);
		inner("cache.loading").inside("cache", "cache.node", "cache.topology", "cache.command", "cache.pool", "storage")
			.outside(CORE_OF_SPRING);
		inner("cache.migration").inside("cache", "cache.node", "cache.topology", "storage", "membership",
				"coordination");
		inner("cache.template")
			.inside("cache", "cache.node", "cache.topology", "cache.command", "cache.replication", "cache.pool",
					"cache.loading", "continuum", "shard", "storage")
			.outside(CORE_OF_SPRING);
		inner("cache.bootstrap", "Pools", "PoolsBuilder").inside("cache", "cache.node", "cache.topology",
				"cache.command", "cache.replication", "cache.pool", "cache.loading", "cache.migration",
				"cache.template", "continuum", "storage", "membership", "coordination");
		adapter("cache.json").inside("cache")
			.outside("tools.jackson..", "com.fasterxml.jackson.annotation..", "org.springframework.data.domain");
		adapter("cache.near").inside("cache", "storage").outside("com.github.benmanes.caffeine..");
		adapter("cache.spring").inside("cache", "storage")
			.outside("org.springframework.cache..", "org.springframework.util");
	}

	private Rooms() {
	}

	/** A room that any other may use, if its own row says so. */
	private static Room room(String name) {
		return add(name, Kind.OPEN, Set.of());
	}

	/** A room inside a feature. Other features see only its entry points. */
	private static Room inner(String name, String... entryPoints) {
		return add(name, Kind.INNER, Set.of(entryPoints));
	}

	/** A room that holds one adapter. Only the wiring uses it. */
	private static Room adapter(String name) {
		return add(name, Kind.ADAPTER, Set.of());
	}

	/** A room where requests are sent and taken: it calls libraries and is no core. */
	private static Room edge(String name) {
		return add(name, Kind.EDGE, Set.of());
	}

	private static Room add(String name, Kind kind, Set<String> entryPoints) {
		Room room = new Room(name, kind, entryPoints, new ArrayList<>(), new ArrayList<>(EVERYWHERE));
		TABLE.put(name, room);
		return room;
	}

	static List<Room> all() {
		return List.copyOf(TABLE.values());
	}

	/** The packages in which time, threads and randomness are arguments. */
	static List<String> core() {
		return names((room) -> room.kind() != Kind.EDGE && !room.name().equals("handler"));
	}

	/** The packages that hold one adapter each. */
	static List<String> adapters() {
		return names((room) -> room.kind() == Kind.ADAPTER);
	}

	/** The packages that only their own feature uses, but for their entry points. */
	static List<Room> inner() {
		return TABLE.values().stream().filter((room) -> room.kind() == Kind.INNER).toList();
	}

	private static List<String> names(Predicate<Room> wanted) {
		return TABLE.values().stream().filter(wanted).map(Room::name).toList();
	}

	enum Kind {

		OPEN, INNER, ADAPTER, EDGE

	}

	record Room(String name, Kind kind, Set<String> entryPoints, List<String> inside, List<String> outside) {

		/** The feature that the room is a part of. */
		String feature() {
			return this.name.substring(0, this.name.indexOf('.'));
		}

		Room inside(String... rooms) {
			this.inside.addAll(List.of(rooms));
			return this;
		}

		Room outside(String... packages) {
			this.outside.addAll(List.of(packages));
			return this;
		}

		String[] allowed(String root) {
			List<String> allowed = new ArrayList<>(this.outside);
			allowed.add(root + "." + this.name);
			allowed.add(root + "." + SHARED);
			this.inside.forEach((room) -> allowed.add(root + "." + room));
			return allowed.toArray(String[]::new);
		}

	}

}
