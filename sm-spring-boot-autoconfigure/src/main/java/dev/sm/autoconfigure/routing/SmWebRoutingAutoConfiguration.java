package dev.sm.autoconfigure.routing;

import java.util.ArrayList;
import java.util.List;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.ShardKeys;
import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.KeyRoutes;
import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.internal.routing.forward.ShutdownNotice;
import dev.sm.internal.routing.servlet.EarlyFilterRegistration;
import dev.sm.internal.routing.servlet.ForwardingFilter;
import dev.sm.internal.routing.servlet.JettyTunnel;
import dev.sm.internal.routing.servlet.KeyArgumentResolver;
import dev.sm.internal.routing.servlet.KeyFinder;
import dev.sm.internal.routing.servlet.OriginalClientCustomizer;
import dev.sm.internal.routing.servlet.OriginalClientValve;
import dev.sm.internal.routing.servlet.OwnerInterceptor;
import dev.sm.internal.routing.servlet.OwnerRoutingStep;
import dev.sm.internal.routing.servlet.ServletContainer;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.ServletContext;
import org.apache.catalina.Valve;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.jetty.servlet.JettyServletWebServerFactory;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.context.WebApplicationContext;
import org.springframework.web.filter.HiddenHttpMethodFilter;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.handler.MappedInterceptor;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter;

/**
 * Auto-configuration of request forwarding to the owner of the shard.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass(DispatcherServlet.class)
@ConditionalOnBean(SmProperties.class)
@Import(ForwardingConfiguration.class)
public final class SmWebRoutingAutoConfiguration {

	@Bean
	@Lazy
	KeyRoutes smKeyRoutes(ConfigurableListableBeanFactory beans, SmProperties properties) {
		return new KeyRoutes(beans, "mvcConversionService",
				ForwardingConfiguration.routes(properties.routing().forward()));
	}

	@Bean
	SmartInitializingSingleton smServerCheck(ShardKeys keys, SmProperties properties, ApplicationContext context) {
		return () -> {
			ServletContext servlets = (context instanceof WebApplicationContext web) ? web.getServletContext() : null;
			if (servlets != null && ServletContainer.of(servlets) == ServletContainer.OTHER) {
				SupportedServers.refuse(keys, properties, "Spring MVC", servlets.getServerInfo());
			}
		};
	}

	@Bean
	SmartInitializingSingleton smKeyCheck(ShardKeys keys, ObjectProvider<KeyFinder> finder,
			ObjectProvider<KeyRoutes> routes, ObjectProvider<RequestMappingHandlerAdapter> adapters) {
		return () -> {
			adapters.forEach((adapter) -> KeyArgumentResolver.addTo(adapter, routes.getObject()));
			if (!keys.services().isEmpty()) {
				// fails the start if an annotation is invalid
				finder.getObject();
			}
		};
	}

	/** Lazy, because all handler mappings exist when the first request arrives. */
	@Bean
	@Lazy
	KeyFinder smKeyFinder(ApplicationContext context, KeyRoutes routes, ObjectProvider<HandlerMapping> mappings,
			ObjectProvider<HiddenHttpMethodFilter> hiddenMethods) {
		return new KeyFinder(context, routes, mappings.orderedStream().toList(),
				hiddenMethods.stream().findAny().isPresent());
	}

	/**
	 * The web server asks for filters before a {@code DynamicPropertyRegistrar} has run.
	 * So this must not bind the properties.
	 */
	@Bean
	EarlyFilterRegistration<Filter> smForwardingFilter(ObjectProvider<KeyFinder> keys,
			ObjectProvider<Forwarder> forwarder, ObjectProvider<OpenStreams> streams, ForwardingHeaderReader reader,
			ObjectProvider<ServedShards> served, ObjectProvider<OwnerRoutingStep> step) {
		SingletonSupplier<ForwardingFilter> filter = SingletonSupplier
			.of(() -> new ForwardingFilter(keys::getObject, SingletonSupplier.of(forwarder::getObject), reader,
					served.getObject(), streams.getObject(), step.getObject()::requested));
		// only the filter for states of shards comes before
		EarlyFilterRegistration<Filter> registration = new EarlyFilterRegistration<>(
				(request, response, chain) -> filter.obtain().doFilter(request, response, chain), 1);
		registration.setDispatcherTypes(DispatcherType.REQUEST, DispatcherType.ASYNC);
		return registration;
	}

	@Bean
	@Lazy(false)
	OwnerRoutingStep smOwnerRoutingStep(ObjectProvider<KeyFinder> keys, ObjectProvider<Forwarder> forwarder,
			ShutdownNotice notice) {
		return new OwnerRoutingStep(new OwnerInterceptor(keys::getObject, SingletonSupplier.of(forwarder::getObject)),
				notice);
	}

	/**
	 * A mapped interceptor, because every handler mapping calls these beans first, and
	 * some ignore configurers.
	 */
	@Bean
	MappedInterceptor smOwnerRoutingInterceptor(OwnerRoutingStep step) {
		return new MappedInterceptor(null, step);
	}

	/** Configuration of Tomcat that restores the original request at the owner. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(TomcatServletWebServerFactory.class)
	static class TomcatConfiguration {

		/**
		 * Without an order, so that it follows the customizers for the application's own
		 * settings.
		 */
		@Bean
		WebServerFactoryCustomizer<TomcatServletWebServerFactory> smOriginalClientValveCustomizer(
				ForwardingHeaderReader reader) {
			return (factory) -> {
				OriginalClientValve valve = new OriginalClientValve(reader);
				List<Valve> valves = new ArrayList<>(factory.getEngineValves());
				valves.add(0, valve);
				factory.setEngineValves(valves);
				factory.addConnectorCustomizers(valve::raiseLimits);
			};
		}

	}

	/** Configuration of Jetty that restores the original request at the owner. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(JettyServletWebServerFactory.class)
	static class JettyConfiguration {

		/**
		 * Without an order, so that it follows the customizers for the application's own
		 * settings.
		 */
		@Bean
		WebServerFactoryCustomizer<JettyServletWebServerFactory> smOriginalClientJettyCustomizer(
				ForwardingHeaderReader reader, Environment environment) {
			return (factory) -> factory.addServerCustomizers((server) -> {
				OriginalClientCustomizer.install(server, reader);
				if (Binder.get(environment)
					.bind("sm.routing.forward.routes", Bindable.mapOf(String.class, Object.class))
					.isBound()) {
					JettyTunnel.requireHttp1(server);
				}
			});
		}

	}

}
