package dev.sm.internal.operations.endpoint;

import java.util.Set;
import java.util.stream.Collectors;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.actuate.endpoint.annotation.DiscoveredEndpoint;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoint;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;

/**
 * Finder of sm's own endpoints that take a body. It needs the actuator, so only requests
 * to endpoints may use it.
 */
final class OwnEndpoints {

	private static final Set<Class<?>> WITH_BODIES = Set.of(ShardsEndpoint.class, MigrationEndpoint.class,
			JobsEndpoint.class, InboxesEndpoint.class, KeysEndpoint.class);

	private OwnEndpoints() {
	}

	/** Returns their paths, without the base path. */
	static Set<String> paths(BeanFactory beans) {
		return beans.getBeanProvider(PathMappedEndpoints.class)
			.stream()
			.flatMap(PathMappedEndpoints::stream)
			.filter((endpoint) -> endpoint instanceof DiscoveredEndpoint<?> discovered
					&& WITH_BODIES.stream().anyMatch((type) -> type.isInstance(discovered.getEndpointBean())))
			.map(PathMappedEndpoint::getRootPath)
			.collect(Collectors.toSet());
	}

}
