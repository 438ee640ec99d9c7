package dev.sm.autoconfigure.coordination;

import dev.sm.autoconfigure.properties.ClientLibrary;
import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.coordination.CoordinationStore;

import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Configuration that fails the start if the client library for the selected coordination
 * store is missing.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnMissingBean(CoordinationStore.class)
public class MissingCoordinationConfiguration {

	@Bean
	CoordinationStore coordinationStore(ApplicationContext context) {
		CoordinationType type = CoordinationChoice.of(context).type();
		throw ClientLibrary.of(type).missing("sm.coordination.type", CoordinationChoice.text(type));
	}

}
