package dev.sm.internal.coordination.consul;

import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Source of the ACL token. Each request asks it, so the token can be rotated. */
@FunctionalInterface
public interface ConsulToken {

	/** The properties that all of Spring Cloud Consul shares, in its order. */
	List<String> PROPERTIES = List.of("consul.token", "CONSUL_TOKEN", "spring.cloud.consul.token");

	String DISCOVERY_PROPERTY = "spring.cloud.consul.discovery.acl-token";

	/** Returns the present token, or {@code null} for none. */
	@Nullable String get();

	static ConsulToken of(Environment environment) {
		return () -> first(environment, Stream.concat(PROPERTIES.stream(), Stream.of(DISCOVERY_PROPERTY)));
	}

	/** Returns the token for discovery, which may have one of its own. */
	static ConsulToken forDiscovery(Environment environment) {
		return () -> first(environment, Stream.concat(Stream.of(DISCOVERY_PROPERTY), PROPERTIES.stream()));
	}

	private static @Nullable String first(Environment environment, Stream<String> properties) {
		// A file ends with a line break. An HTTP client refuses it, and quotes the token.
		return properties.map(environment::getProperty)
			.filter(StringUtils::hasText)
			.map((token) -> token.replaceAll("\\p{Cntrl}", "").strip())
			.findFirst()
			.orElse(null);
	}

}
