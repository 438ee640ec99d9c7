package dev.sm.autoconfigure;

import java.util.ArrayList;
import java.util.List;

import javax.net.ssl.SSLContext;

import dev.sm.autoconfigure.ownership.OwnedServices;
import dev.sm.autoconfigure.ownership.ShutdownGracePeriod;
import dev.sm.autoconfigure.properties.Identity;
import dev.sm.autoconfigure.properties.InvalidPropertyException;
import dev.sm.autoconfigure.properties.RoutingProperties;
import dev.sm.autoconfigure.properties.RoutingPropertyChecks;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.properties.SslBundleCheck;
import dev.sm.autoconfigure.web.ShutdownNotice;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Keys;
import dev.sm.manager.OwnershipSettings;
import dev.sm.manager.ShardManager;
import dev.sm.manager.runtime.OwnershipDriver;
import dev.sm.membership.SharedSecretDriver;
import dev.sm.routing.RoutingChanges;
import dev.sm.routing.ServedShards;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.key.RequestKey;
import dev.sm.routing.web.ForwardSettings;
import dev.sm.routing.web.Forwarder;
import dev.sm.routing.web.HopMarks;
import dev.sm.routing.web.HopReader;
import dev.sm.routing.web.KeyRoute;
import dev.sm.routing.web.OpenStreams;
import dev.sm.routing.web.PathRoute;
import dev.sm.routing.web.Services;
import dev.sm.routing.web.Services.Presence;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Configuration of request forwarding that does not depend on the kind of web server.
 */
@Configuration(proxyBeanMethods = false)
class ForwardingConfiguration {

	private static final int MAX_HANDSHAKES = 32;

	private static final String FORWARDER = "forwarder";

	@Bean
	@ConditionalOnMissingBean
	RoutingChanges routingChanges(OwnershipDriver driver) {
		RoutingChanges changes = new RoutingChanges();
		driver.addListener(changes::changed);
		return changes;
	}

	@Bean
	@ConditionalOnMissingBean
	ServedShards servedShards(RoutingChanges changes, SmProperties properties) {
		return new ServedShards(changes, System::nanoTime, properties.routing().forward().drainTimeout().toNanos());
	}

	@Bean(initMethod = "start", destroyMethod = "close")
	@ConditionalOnMissingBean
	SharedSecretDriver hopSecret(CoordinationStore store, SmProperties properties, Environment environment) {
		String root = Keys.child(properties.coordination().prefix(), Identity.service(properties, environment));
		return new SharedSecretDriver(store, Keys.child(root, "secret"));
	}

	@Bean
	OpenStreams openStreams(ServedShards served) {
		OpenStreams streams = new OpenStreams();
		served.whenLeaving(streams);
		return streams;
	}

	@Bean
	HopMarks hopMarks(SharedSecretDriver secret) {
		return new HopMarks(secret::secrets, System::currentTimeMillis);
	}

	@Bean
	HopReader hopReader(ObjectProvider<HopMarks> marks, ObjectProvider<OwnershipSettings> settings) {
		return new HopReader(marks::getObject, () -> settings.getObject().participantId());
	}

	@Bean
	Services routedServices(SmProperties properties, Environment environment, OwnershipSettings settings,
			OwnedServices services, ShardRouter router, ShardManager manager) {
		return new Services(settings.participantId(), Identity.service(properties, environment), router,
				services.counts(),
				(service, shard) -> manager.forService(service)
					.describe()
					.shards()
					.stream()
					.anyMatch((each) -> each.id().equals(shard)),
				(service, participant) -> manager.forService(service)
					.describe()
					.participants()
					.stream()
					.filter((each) -> each.id().equals(participant))
					.findFirst()
					.map((each) -> each.state().equals("DRAINING") ? Presence.LEAVING : Presence.LIVE)
					.orElse(Presence.GONE));
	}

	/** Lazy, so that it costs no startup time if it is never used. */
	@Bean(FORWARDER)
	@Lazy
	Forwarder forwarder(SmProperties properties, Services services, ServedShards served, RoutingChanges changes,
			HopMarks marks, ObjectProvider<SslBundles> sslBundles, ObjectProvider<ObservationRegistry> observations,
			Environment environment) {
		RoutingProperties.Forward forward = properties.routing().forward();
		return new Forwarder(services, served, changes, marks,
				new ForwardSettings(forward.enabled(), forward.ownerWait(), forward.timeout(), forward.connectTimeout(),
						forward.maxHops(), handshakes(environment), forward.exposeOwner()),
				tls(forward, sslBundles.getIfAvailable()), observations.getIfUnique(() -> ObservationRegistry.NOOP));
	}

	@Bean
	ShutdownGracePeriod shutdownGracePeriod(SmProperties properties, Environment environment,
			ConfigurableListableBeanFactory beans) {
		return new ShutdownGracePeriod(properties.routing().forward().shutdownGracePeriod(), environment, () -> {
			if (beans.containsSingleton(FORWARDER)) {
				beans.getBean(FORWARDER, Forwarder.class).leave();
			}
		});
	}

	@Bean
	static LazyInitializationExcludeFilter eagerShutdownGracePeriod() {
		return LazyInitializationExcludeFilter.forBeanTypes(ShutdownGracePeriod.class);
	}

	@Bean
	ShutdownNotice shutdownNotice(ShutdownGracePeriod gracePeriod) {
		return new ShutdownNotice(gracePeriod);
	}

	/** Fails the start if the configuration is invalid. */
	@Bean
	SmartInitializingSingleton forwardingCheck(SmProperties properties, ObjectProvider<Forwarder> forwarder) {
		RoutingProperties.Forward forward = properties.routing().forward();
		return () -> {
			if (!forward.routes().isEmpty()) {
				routes(forward);
			}
			if (StringUtils.hasText(forward.ssl().bundle())) {
				forwarder.getObject();
			}
		};
	}

	/**
	 * The maximum number of concurrent handshakes, which leaves most threads of the web
	 * server free.
	 */
	private static int handshakes(Environment environment) {
		int threads = environment.getProperty("server.tomcat.threads.max", Integer.class, 200);
		return Math.max(1, Math.min(MAX_HANDSHAKES, threads / 4));
	}

	static List<PathRoute> routes(RoutingProperties.Forward forward) {
		List<PathRoute> routes = new ArrayList<>();
		forward.routes().forEach((name, route) -> {
			KeyRoute keyRoute = new KeyRoute(route.service(), RequestKey.parse(String.valueOf(route.key())),
					route.shardId(), false, route.idempotencyKey());
			try {
				routes.add(PathRoute.of(String.valueOf(route.path()), keyRoute));
			}
			catch (IllegalArgumentException ex) {
				throw InvalidPropertyException.of(RoutingPropertyChecks.ROUTES + name + ".path", route.path(),
						"a pattern such as '/carts/{id}'");
			}
		});
		return routes;
	}

	private static @Nullable SSLContext tls(RoutingProperties.Forward forward, @Nullable SslBundles sslBundles) {
		String bundle = forward.ssl().bundle();
		return StringUtils.hasText(bundle)
				? SslBundleCheck.requireBundle(RoutingPropertyChecks.FORWARD + "ssl.bundle", bundle, sslBundles)
					.getBundle(bundle)
					.createSslContext()
				: null;
	}

}
