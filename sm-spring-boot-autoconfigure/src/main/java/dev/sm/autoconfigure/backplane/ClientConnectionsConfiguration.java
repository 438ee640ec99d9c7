package dev.sm.autoconfigure.backplane;

import dev.sm.backplane.ClientConnections;
import dev.sm.internal.backplane.connection.ClientCommandObservations;
import dev.sm.internal.backplane.connection.DefaultClientConnections;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.operations.metrics.ConnectionMetrics;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.function.SingletonSupplier;

/** Configuration of commands for connected clients. */
@Configuration(proxyBeanMethods = false)
class ClientConnectionsConfiguration {

	@Bean
	ClientCommandObservations smCommandObservations(ObjectProvider<ObservationRegistry> registry) {
		return new ClientCommandObservations(
				SingletonSupplier.of(() -> registry.getIfUnique(() -> ObservationRegistry.NOOP))::obtain);
	}

	@Bean
	@ConditionalOnMissingBean(ClientConnections.class)
	DefaultClientConnections smClientConnections(
			@Qualifier(SmBackplaneAutoConfiguration.SCHEDULER) BackgroundScheduler scheduler,
			ClientCommandObservations observations) {
		return new DefaultClientConnections(scheduler, observations);
	}

	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(MeterBinder.class)
	static class MetricsConfiguration {

		/** sm's own connections are missing if a test has replaced them with a mock. */
		@Bean
		ConnectionMetrics smConnectionMetrics(ObjectProvider<DefaultClientConnections> connections,
				ClientCommandObservations observations) {
			DefaultClientConnections own = connections.getIfAvailable();
			return new ConnectionMetrics(() -> (own != null) ? own.count() : 0, observations.counts());
		}

	}

}
