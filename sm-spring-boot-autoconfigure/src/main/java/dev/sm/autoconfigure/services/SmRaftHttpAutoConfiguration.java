package dev.sm.autoconfigure.services;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.event.OperatorLog;
import dev.sm.internal.coordination.raft.RaftCoordinationStore;
import dev.sm.internal.services.http.RawBodyFilter;
import dev.sm.internal.services.keyvalue.GroupController;
import dev.sm.internal.services.keyvalue.KeyValueController;
import dev.sm.internal.services.keyvalue.KeyWatches;
import dev.sm.internal.services.keyvalue.LeaseController;
import dev.sm.internal.services.keyvalue.RequestAccess;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.web.servlet.DispatcherServlet;

/**
 * Auto-configuration of the HTTP API for keys, values and leases of an embedded Raft
 * group.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass({ RaftCoordinationStore.class, DispatcherServlet.class })
@ConditionalOnBean(type = "dev.sm.internal.coordination.raft.RaftCoordinationStore")
@ConditionalOnProperty("sm.coordination.raft.http.enabled")
public final class SmRaftHttpAutoConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(SmRaftHttpAutoConfiguration.class);

	/**
	 * The application may put a prefix before the paths of its servlet or its
	 * controllers.
	 */
	@Bean
	FilterRegistrationBean<RawBodyFilter> smRaftRawBodies() {
		FilterRegistrationBean<RawBodyFilter> filter = new FilterRegistrationBean<>(
				new RawBodyFilter("/**/sm/kv/**", "/**/sm/raft/join", "/**/sm/raft/leave"));
		filter.setOrder(Ordered.HIGHEST_PRECEDENCE);
		return filter;
	}

	@Bean
	KeyWatches smRaftKeyWatches(RaftCoordinationStore store) {
		return new KeyWatches(store);
	}

	@Bean
	KeyValueController smRaftKeyValueController(RaftCoordinationStore store, KeyWatches watches, RequestAccess access) {
		return new KeyValueController(store, store, watches, access);
	}

	@Bean
	LeaseController smRaftLeaseController(RaftCoordinationStore store, RequestAccess access) {
		return new LeaseController(store, store, access);
	}

	@Bean
	GroupController smRaftGroupController(RaftCoordinationStore group, ObjectProvider<OperatorLog> log,
			RequestAccess access) {
		return new GroupController(group, log.getIfAvailable(() -> OperatorLog.NONE), access);
	}

	@Bean
	RequestAccess smRaftAccess(SmProperties properties, Environment environment) {
		String token = properties.coordination().raft().http().token();
		boolean loopback = isDirect(environment);
		if (!StringUtils.hasText(token)) {
			logger.warn("The HTTP API of the Raft group accepts {}: 'sm.coordination.raft.http.token' is not set",
					loopback ? "only programs on this host" : "no client, because requests may come through a proxy");
		}
		return new RequestAccess(StringUtils.hasText(token) ? token : null, loopback);
	}

	/**
	 * Whether clients connect directly. Behind a proxy, a header has the address of the
	 * client.
	 */
	private static boolean isDirect(Environment environment) {
		String strategy = environment.getProperty("server.request.header.forwarded.strategy");
		if (strategy == null) {
			// the property's name before Spring Boot 4.2
			strategy = environment.getProperty("server.forward-headers-strategy");
		}
		CloudPlatform platform = CloudPlatform.getActive(environment);
		return (strategy != null) ? strategy.equalsIgnoreCase("none")
				: platform == null || platform == CloudPlatform.NONE;
	}

}
