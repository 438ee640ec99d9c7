package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.consul.ConsulCoordinationStore;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configuration of coordination through Consul. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnCoordination(CoordinationType.CONSUL)
@ConditionalOnClass(name = { "dev.sm.internal.coordination.consul.ConsulCoordinationStore",
		"org.springframework.cloud.consul.ConsulProperties", "org.springframework.web.client.RestClient",
		"tools.jackson.databind.json.JsonMapper" })
@ConditionalOnMissingBean(CoordinationStore.class)
class ConsulCoordinationConfiguration {

	@Bean(destroyMethod = "close")
	ConsulCoordinationStore smCoordinationStore(SmProperties properties, ApplicationContext context) {
		return new ConsulCoordinationStore(ConsulSettings.of(context, properties.coordination().prefix(),
				RequestTimeout.of(properties.coordination().sessionTtl())));
	}

	@Bean
	ConsulStart smConsulStart(ConsulCoordinationStore store, SmProperties properties, ApplicationContext context) {
		return new ConsulStart(store, properties.coordination(), context);
	}

}
