package dev.sm.autoconfigure.services;

import java.time.Duration;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.ConditionalOnSwitch;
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
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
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
@ConditionalOnSwitch("sm.coordination.raft.http.enabled")
public final class SmRaftHttpAutoConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(SmRaftHttpAutoConfiguration.class);

	private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(10);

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
		return new KeyWatches(store, HEARTBEAT_INTERVAL);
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
	RequestAccess smRaftAccess(SmProperties properties) {
		String token = properties.coordination().raft().http().token();
		if (!StringUtils.hasText(token)) {
			logger.warn("The HTTP API of the Raft group refuses all requests: set 'sm.coordination.raft.http.token'");
			return new RequestAccess(null);
		}
		return new RequestAccess(token);
	}

}
