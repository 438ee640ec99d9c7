package dev.sm.autoconfigure.routing;

import java.util.function.Supplier;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.routing.ShutdownGracePeriod;
import dev.sm.internal.routing.ShutdownNotice;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configuration of request forwarding that does not depend on the kind of web server.
 */
@Configuration(proxyBeanMethods = false)
class ForwardingConfiguration {

	@Bean
	@Lazy(false)
	Forwarding smForwarding(SmProperties properties, CoordinationStore coordinationStore, ApplicationContext context) {
		return new Forwarding(properties, coordinationStore, context);
	}

	@Bean
	ForwardingHeaderReader hopReader(ObjectProvider<Forwarding> provider, ObjectProvider<OwnershipSettings> settings) {
		Supplier<Forwarding> forwarding = SingletonSupplier.of(provider::getObject);
		return new ForwardingHeaderReader(() -> forwarding.get().marks,
				SingletonSupplier.of(() -> settings.getObject().participantId()));
	}

	@Bean
	@Lazy(false)
	ShutdownGracePeriod shutdownGracePeriod(SmProperties properties, Environment environment, Forwarding smForwarding) {
		return new ShutdownGracePeriod(properties.routing().forward().shutdownGracePeriod(), environment,
				smForwarding::leave);
	}

	@Bean
	ShutdownNotice shutdownNotice(ShutdownGracePeriod shutdownGracePeriod) {
		return new ShutdownNotice(shutdownGracePeriod);
	}

}
