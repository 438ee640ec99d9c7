package dev.sm.autoconfigure;

import java.util.function.Supplier;

import dev.sm.autoconfigure.ownership.OwnedServices;
import dev.sm.autoconfigure.ownership.ShutdownGracePeriod;
import dev.sm.autoconfigure.properties.Identity;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.web.ShutdownNotice;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Keys;
import dev.sm.manager.OwnershipSettings;
import dev.sm.manager.ShardManager;
import dev.sm.manager.runtime.OwnershipDriver;
import dev.sm.membership.SharedSecretDriver;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.web.HopReader;
import dev.sm.routing.web.Services;
import dev.sm.routing.web.Services.Presence;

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
	Forwarding smForwarding(SmProperties properties, OwnershipDriver ownershipDriver,
			CoordinationStore coordinationStore, OwnershipSettings ownershipSettings, OwnedServices ownedServices,
			ShardRouter shardRouter, ShardManager shardManager, ApplicationContext context) {
		String name = Identity.service(properties, context.getEnvironment());
		Services services = new Services(ownershipSettings.participantId(), name, shardRouter, ownedServices.counts(),
				(service, shard) -> exists(shardManager.forService(service), shard),
				(service, participant) -> presence(shardManager.forService(service), participant));
		String secret = Keys.child(Keys.child(properties.coordination().prefix(), name), "secret");
		return new Forwarding(properties.routing().forward(), services, ownershipDriver,
				new SharedSecretDriver(coordinationStore, secret), context);
	}

	@Bean
	HopReader hopReader(ObjectProvider<Forwarding> provider) {
		Supplier<Forwarding> forwarding = SingletonSupplier.of(provider::getObject);
		return new HopReader(() -> forwarding.get().marks, () -> forwarding.get().services.participantId());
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

	private static boolean exists(ShardManager manager, String shard) {
		return manager.describe().shards().stream().anyMatch((each) -> each.id().equals(shard));
	}

	private static Presence presence(ShardManager manager, String participant) {
		return manager.describe()
			.participants()
			.stream()
			.filter((each) -> each.id().equals(participant))
			.findFirst()
			.map((each) -> each.state().equals("DRAINING") ? Presence.LEAVING : Presence.LIVE)
			.orElse(Presence.GONE);
	}

}
