package dev.sm.internal.operations.diagnostics;

import java.util.List;
import java.util.stream.Collectors;

import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * The dependencies that a feature needs, and that the starter does not bring: an optional
 * module of sm, a client library, or both.
 */
@SuppressWarnings("ImmutableEnumChecker") // its lists are unmodifiable
public enum ClientLibrary {

	/** For etcd as coordination store. */
	ETCD(Dependency.module("sm-etcd", "dev.sm.internal.coordination.etcd.EtcdCoordinationStore",
			"io.etcd.jetcd.Client")),

	/** For an embedded Raft group as coordination store. */
	RAFT(Dependency.module("sm-raft", "dev.sm.internal.coordination.raft.RaftCoordinationStore",
			"org.apache.ratis.server.RaftServer", "org.apache.ratis.grpc.GrpcFactory",
			"org.apache.ratis.metrics.impl.MetricRegistriesImpl")),

	/** For Consul as coordination store. */
	CONSUL(Dependency.module("sm-spring-cloud", "dev.sm.internal.coordination.consul.ConsulCoordinationStore"),
			Dependency.cloudStarter("consul-discovery", "org.springframework.cloud.consul.ConsulProperties"),
			Dependency.bootStarter("restclient", "org.springframework.web.client.RestClient",
					"tools.jackson.databind.json.JsonMapper")),

	/** For Redis as coordination store, and for Redis nodes. */
	REDIS(Dependency.bootStarter("data-redis", "io.lettuce.core.RedisClient",
			"org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails")),

	/** For a database as coordination store, with any pool. */
	SPRING_JDBC(Dependency.bootStarter("jdbc", "org.springframework.jdbc.core.JdbcTemplate")),

	/** For database nodes; the application chooses the driver. */
	JDBC(Dependency.bootStarter("jdbc", "org.springframework.jdbc.core.JdbcTemplate",
			"com.zaxxer.hikari.HikariDataSource")),

	/** For the values of keyed methods. */
	JACKSON(Dependency.bootStarter("jackson", "tools.jackson.databind.json.JsonMapper")),

	/** For Caffeine caches that are kept in step. */
	BACKPLANE_CACHES(Dependency.module("sm-backplane", "dev.sm.backplane.Broadcasts"),
			Dependency.bootStarter("cache", "org.springframework.cache.caffeine.CaffeineCacheManager"),
			new Dependency("com.github.ben-manes.caffeine:caffeine",
					List.of("com.github.benmanes.caffeine.cache.Caffeine"))),

	/** For STOMP on all instances. */
	BACKPLANE_STOMP(Dependency.module("sm-backplane", "dev.sm.backplane.Broadcasts"),
			Dependency.bootStarter("websocket", "org.springframework.web.socket.WebSocketHandler",
					"org.springframework.messaging.simp.SimpMessageType")),

	/** For discovered services that are routed to by key. */
	LOAD_BALANCER(Dependency.module("sm-spring-cloud", "dev.sm.internal.loadbalancer.KeyedService"),
			Dependency.cloudStarter("loadbalancer",
					"org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory")),

	/** For the proxy of Pushgateways. */
	GATEWAY(Dependency.module("sm-spring-cloud", "dev.sm.internal.services.pushgateway.PushgatewayRouter"),
			Dependency.cloudStarter("gateway-server-webmvc",
					"org.springframework.cloud.gateway.server.mvc.handler.RestClientProxyExchange",
					"org.springframework.cloud.client.discovery.DiscoveryClient"));

	private static final String SM_VERSION = "0.1.0-SNAPSHOT";

	private final List<Dependency> dependencies;

	ClientLibrary(Dependency... dependencies) {
		this.dependencies = List.of(dependencies);
	}

	public boolean isPresent(@Nullable ClassLoader classLoader) {
		return this.dependencies.stream().allMatch((dependency) -> dependency.isPresent(classLoader));
	}

	/**
	 * Returns the failure for a property whose value, never a secret, selects this
	 * feature.
	 */
	public StartFailureException missing(String key, String value, @Nullable ClassLoader classLoader) {
		return missingFor("'" + key + "' is '" + value + "'", "change '" + key + "'", classLoader);
	}

	/** Returns a failure that names only the dependencies which the application lacks. */
	public StartFailureException missingFor(String need, String alternative, @Nullable ClassLoader classLoader) {
		String missing = this.dependencies.stream()
			.filter((dependency) -> !dependency.isPresent(classLoader))
			.map(Dependency::coordinates)
			.collect(Collectors.joining(" and "));
		return new StartFailureException(need + ", but a library for it is not on the class path.",
				"Add " + missing + " to the dependencies, or " + alternative + ".");
	}

	/** An artifact to add, with classes that show whether the application has it. */
	private record Dependency(String coordinates, List<String> classNames) {

		static Dependency module(String name, String... classNames) {
			return new Dependency("dev.sm:" + name + ":" + SM_VERSION, List.of(classNames));
		}

		/** Names no version, because each version of Spring Boot needs its own. */
		static Dependency cloudStarter(String name, String... classNames) {
			return new Dependency("org.springframework.cloud:spring-cloud-starter-" + name
					+ " (with Spring Cloud's BOM, spring-cloud-dependencies)", List.of(classNames));
		}

		/** Names no version, because Spring Boot manages it. */
		static Dependency bootStarter(String name, String... classNames) {
			return new Dependency("org.springframework.boot:spring-boot-starter-" + name, List.of(classNames));
		}

		boolean isPresent(@Nullable ClassLoader classLoader) {
			return this.classNames.stream().allMatch((name) -> ClassUtils.isPresent(name, classLoader));
		}

	}

}
