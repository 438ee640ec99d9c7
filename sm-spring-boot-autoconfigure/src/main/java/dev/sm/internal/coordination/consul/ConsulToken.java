package dev.sm.internal.coordination.consul;

import java.util.List;

import org.jspecify.annotations.Nullable;

import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** The ACL token, from the properties in which Spring Cloud Consul looks for it. */
public final class ConsulToken {

	private static final List<String> PROPERTIES = List.of("spring.cloud.consul.token",
			"spring.cloud.consul.discovery.acl-token", "consul.token", "CONSUL_TOKEN");

	private ConsulToken() {
	}

	/** Returns the token for discovery, which may have one of its own. */
	public static @Nullable String forDiscovery(Environment environment) {
		String token = environment.getProperty("spring.cloud.consul.discovery.acl-token");
		return StringUtils.hasText(token) ? token : of(environment);
	}

	public static @Nullable String of(Environment environment) {
		return PROPERTIES.stream().map(environment::getProperty).filter(StringUtils::hasText).findFirst().orElse(null);
	}

}
