package dev.sm.autoconfigure.operations;

import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.ConditionalOnSwitch;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.PoolMigrations;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.job.JobMethods;
import dev.sm.internal.operations.console.ConsoleAddress;
import dev.sm.internal.operations.console.ConsoleBroadcaster;
import dev.sm.internal.operations.console.ConsoleController;
import dev.sm.internal.operations.console.ConsoleSource;
import dev.sm.internal.operations.console.LiveConsoleSource;
import dev.sm.internal.operations.console.NodeMetrics;
import dev.sm.internal.operations.console.NodeTraffic;
import dev.sm.internal.operations.console.SessionState;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.operator.KeyService;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.start.StartFailureException;
import dev.sm.manager.OwnershipMode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.web.servlet.DispatcherServlet;

/**
 * Auto-configuration of the web console for operators.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = { SmAutoConfiguration.class, SmEventAutoConfiguration.class })
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass(DispatcherServlet.class)
@ConditionalOnBean(SmProperties.class)
@ConditionalOnSwitch("sm.console.enabled")
@Import({ BodyLimitConfiguration.class, OperatorConfiguration.class })
public final class SmConsoleAutoConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(SmConsoleAutoConfiguration.class);

	@Bean
	NodeTraffic smNodeTraffic() {
		return new NodeTraffic();
	}

	@Bean
	@ConditionalOnMissingBean
	ConsoleSource smConsoleSource(ShardingRuntime runtime, StoreDescription store, OperatorService operator,
			ObjectProvider<PoolMigrations> migrations, Timeline timeline, NodeTraffic traffic,
			SmProperties properties) {

		boolean affinity = properties.shards().ownership() == OwnershipMode.AFFINITY;
		Supplier<SessionState> session = () -> session(runtime.status(), runtime.participantId(), store.type(),
				affinity);
		return new LiveConsoleSource(session, runtime, operator, migrations::getIfAvailable, timeline, traffic,
				addresses(properties));
	}

	/**
	 * The state of the session. The time of the last response is rounded to a second, so
	 * that the state does not change without a response of the store.
	 */
	private static SessionState session(MembershipStatus status, String participant, String store, boolean affinity) {
		Duration silence = status.silence();
		long respondedAtEpochMillis = (status.valid() || silence == null) ? 0
				: Math.round((System.currentTimeMillis() - silence.toMillis()) / 1000.0) * 1000;
		return new SessionState(participant, store, status.valid(), respondedAtEpochMillis, status.lastError(),
				affinity);
	}

	private static Map<String, String> addresses(SmProperties properties) {
		Map<String, String> addresses = new HashMap<>();
		properties.cache()
			.pools()
			.forEach((pool, settings) -> settings.nodes()
				.forEach((id, node) -> addresses.put(pool + "/" + id,
						NodeMetrics.address(Objects.requireNonNullElse(node.url(), "")))));
		return addresses;
	}

	@Bean(destroyMethod = "close")
	ConsoleBroadcaster smConsoleBroadcaster(ConsoleSource source, SmProperties properties, Environment environment) {
		if (!ClassUtils.isPresent("tools.jackson.databind.json.JsonMapper", getClass().getClassLoader())) {
			throw new StartFailureException("The console needs Jackson 3.",
					"Add org.springframework.boot:spring-boot-starter-jackson.");
		}
		checkPort(properties.console().readOnly(), environment);
		Map<String, Object> hello = new LinkedHashMap<>();
		hello.put("application", environment.getProperty("spring.application.name", "application").strip());
		hello.put("service", properties.determineService(environment));
		hello.put("singleJobs", JobMethods.singleJobsOf(properties.determineService(environment)));
		hello.put("readOnly", properties.console().readOnly());
		return new ConsoleBroadcaster(source, hello, Clock.systemUTC());
	}

	@Bean
	ConsoleAddress smConsoleAddress(SmProperties properties, ApplicationContext context) {
		return new ConsoleAddress(properties.console().path(), context);
	}

	/**
	 * Users may expect the management port to hide the console, as it hides endpoints.
	 */
	private static void checkPort(boolean readOnly, Environment environment) {
		Integer port = environment.getProperty("management.server.port", Integer.class);
		if (port == null || port < 0
				|| (port != 0 && port.equals(environment.getProperty("server.port", Integer.class, 8080)))) {
			return;
		}
		String problem = "The console is on the application's port, not on 'management.server.port'.";
		if (!readOnly && !OperatorConfiguration.SECURED) {
			throw new StartFailureException(problem + " Every client of the application could operate it.",
					"Protect the console with Spring Security, or set 'sm.console.read-only' to true.");
		}
		logger.warn("{} Make sure that Spring Security or your proxy protects it", problem);
	}

	@Bean
	ConsoleController smConsoleController(ConsoleBroadcaster broadcaster, OperatorService operator, KeyService keys,
			Timeline timeline, SmProperties properties) {
		return new ConsoleController(broadcaster, operator, keys, timeline, properties.console().readOnly());
	}

}
