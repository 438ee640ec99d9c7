package dev.sm.internal.operations.diagnostics;

import java.util.List;

import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ClassUtils;

/**
 * Optional client library that only some features need.
 */
@SuppressWarnings("ImmutableEnumChecker") // its lists are unmodifiable
public enum ClientLibrary {

	/** For etcd as coordination store. */
	ETCD(List.of("io.etcd.jetcd.Client"), "io.etcd:jetcd-core:0.8.7"),

	/** For an embedded Raft group as coordination store. */
	RAFT(List.of("org.apache.ratis.server.RaftServer", "org.apache.ratis.grpc.GrpcFactory",
			"org.apache.ratis.metrics.impl.MetricRegistriesImpl"), "org.apache.ratis:ratis-server:3.3.0",
			"org.apache.ratis:ratis-grpc:3.3.0", "org.apache.ratis:ratis-metrics-default:3.3.0"),

	/** For Consul as coordination store. */
	CONSUL(List.of("org.springframework.cloud.consul.ConsulProperties", "org.springframework.web.client.RestClient",
			"tools.jackson.databind.json.JsonMapper"),
			"org.springframework.cloud:spring-cloud-starter-consul-discovery:5.0.2",
			"org.springframework.boot:spring-boot-starter-restclient"),

	/** For Redis as coordination store, and for Redis nodes. */
	REDIS(List.of("io.lettuce.core.RedisClient",
			"org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails"),
			"org.springframework.boot:spring-boot-starter-data-redis"),

	/** For a database as coordination store, with any pool. */
	SPRING_JDBC(List.of("org.springframework.jdbc.core.JdbcTemplate"),
			"org.springframework.boot:spring-boot-starter-jdbc"),

	/** For database nodes; the application chooses the driver. */
	JDBC(List.of("org.springframework.jdbc.core.JdbcTemplate", "com.zaxxer.hikari.HikariDataSource"),
			"org.springframework.boot:spring-boot-starter-jdbc"),

	/** For the values of keyed methods. */
	JACKSON(List.of("tools.jackson.databind.json.JsonMapper"), "org.springframework.boot:spring-boot-starter-jackson"),

	/** For discovered services that are routed to by key. */
	LOAD_BALANCER(List.of("org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory"),
			"org.springframework.cloud:spring-cloud-starter-loadbalancer:5.0.2"),

	/** The proxy for Pushgateways. */
	GATEWAY(List.of("org.springframework.cloud.gateway.server.mvc.handler.RestClientProxyExchange",
			"org.springframework.cloud.client.discovery.DiscoveryClient"),
			"org.springframework.cloud:spring-cloud-starter-gateway-server-webmvc:5.0.2");

	private final List<String> classNames;

	private final List<String> coordinates;

	ClientLibrary(List<String> classNames, String... coordinates) {
		this.classNames = classNames;
		this.coordinates = List.of(coordinates);
	}

	public boolean isPresent(@Nullable ClassLoader classLoader) {
		return this.classNames.stream().allMatch((name) -> ClassUtils.isPresent(name, classLoader));
	}

	/**
	 * The failure for a property whose value, never a secret, selects this missing
	 * library.
	 */
	public StartFailureException missing(String key, String value) {
		return missingFor("'" + key + "' is '" + value + "'", "change '" + key + "'");
	}

	public StartFailureException missingFor(String need, String alternative) {
		return new StartFailureException(need + ", but the client library for it is not on the class path.",
				"Add " + String.join(" and ", this.coordinates) + " to the dependencies, or " + alternative + ".");
	}

}
