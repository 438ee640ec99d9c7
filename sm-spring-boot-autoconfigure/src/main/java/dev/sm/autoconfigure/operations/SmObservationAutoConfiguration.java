package dev.sm.autoconfigure.operations;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.operations.observation.ObservedHandlers;
import dev.sm.internal.operations.observation.ObservedHandoffs;
import dev.sm.internal.operations.observation.ObservedNodes;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;

/**
 * Auto-configuration of observations for nodes, handlers and handoffs, if there is an
 * observation registry.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class,
		afterName = "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration")
@ConditionalOnClass(ObservationRegistry.class)
@ConditionalOnBean({ SmProperties.class, ObservationRegistry.class })
public final class SmObservationAutoConfiguration {

	@Bean
	ObservedNodes smObservedNodes(ObservationRegistry registry) {
		return new ObservedNodes(registry);
	}

	@Bean
	ObservedHandlers smObservedHandlers(ObservationRegistry registry) {
		return new ObservedHandlers(registry);
	}

	@Bean
	ObservedHandoffs smObservedHandoffs(ObservationRegistry registry) {
		return new ObservedHandoffs(registry);
	}

}
