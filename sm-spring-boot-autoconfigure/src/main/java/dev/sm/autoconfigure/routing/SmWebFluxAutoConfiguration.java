package dev.sm.autoconfigure.routing;

import java.util.Objects;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.routing.BootEndpoints;
import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.ShardKeys;
import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.KeyRoutes;
import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.internal.routing.forward.ShutdownNotice;
import dev.sm.internal.routing.reactive.ForwardingHandler;
import dev.sm.internal.routing.reactive.HeaderLimit;
import dev.sm.internal.routing.reactive.OwnerFilter;
import dev.sm.internal.routing.reactive.ReactiveKeyFinder;
import dev.sm.internal.routing.reactive.ReactiveKeyResolver;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.reactor.netty.NettyReactiveWebServerFactory;
import org.springframework.boot.web.server.WebServer;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.filter.reactive.HiddenHttpMethodFilter;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.reactive.DispatcherHandler;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.reactive.result.method.annotation.ArgumentResolverConfigurer;
import org.springframework.web.reactive.result.method.annotation.RequestMappingHandlerAdapter;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.adapter.HttpWebHandlerAdapter;

/**
 * Auto-configuration of request forwarding to the owner of the shard in Spring WebFlux.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
@ConditionalOnClass(DispatcherHandler.class)
@ConditionalOnBean(SmProperties.class)
@Import(ForwardingConfiguration.class)
public final class SmWebFluxAutoConfiguration {

	@Bean
	@Lazy
	KeyRoutes smKeyRoutes(ConfigurableListableBeanFactory beans, SmProperties properties) {
		return new KeyRoutes(beans, "webFluxConversionService",
				ForwardingConfiguration.routes(properties.routing().forward()));
	}

	/** Fails the start if an annotation or a route is invalid. */
	@Bean
	SmartInitializingSingleton smKeyCheck(ShardKeys keys, ObjectProvider<KeyRoutes> routes,
			ObjectProvider<ReactiveKeyFinder> finder) {
		return () -> {
			if (routes.getObject().hasConfigured() || !keys.services().isEmpty()) {
				finder.getObject();
			}
		};
	}

	@Bean
	ReactiveKeyResolver.Advice smKeyAdvice() {
		return new ReactiveKeyResolver.Advice();
	}

	/** Not a configurer, which some configurations of Spring WebFlux ignore. */
	@Bean
	static BeanPostProcessor smKeyResolverRegistrar(ObjectProvider<KeyRoutes> routes,
			ConfigurableListableBeanFactory beans) {
		return new BeanPostProcessor() {

			@Override
			public Object postProcessBeforeInitialization(Object bean, String name) {
				if (bean instanceof RequestMappingHandlerAdapter adapter) {
					ArgumentResolverConfigurer resolvers = Objects.requireNonNullElseGet(
							adapter.getArgumentResolverConfigurer(), ArgumentResolverConfigurer::new);
					resolvers
						.addCustomResolver(new ReactiveKeyResolver(SingletonSupplier.of(routes::getObject), beans));
					adapter.setArgumentResolverConfigurer(resolvers);
				}
				return bean;
			}

		};
	}

	/** Lazy, because all handler mappings exist when the first request arrives. */
	@Bean
	@Lazy
	ReactiveKeyFinder smReactiveKeyFinder(ApplicationContext context, KeyRoutes routes,
			ObjectProvider<HandlerMapping> mappings, ObjectProvider<HiddenHttpMethodFilter> hiddenMethods) {
		return new ReactiveKeyFinder(context, routes, mappings.orderedStream().toList(),
				hiddenMethods.stream().findAny().isPresent());
	}

	/** Before the filters, and before forwarded headers change the request. */
	@Bean
	@Order(Ordered.HIGHEST_PRECEDENCE)
	HttpHandlerDecoratorFactory smForwardingHandler(ApplicationContext context, ObjectProvider<ReactiveKeyFinder> keys,
			ObjectProvider<Forwarder> forwarder, OpenStreams streams, ForwardingHeaderReader reader,
			ObjectProvider<HeaderLimit> limit, ShutdownNotice notice) {
		return (next) -> (next instanceof HttpWebHandlerAdapter adapter && adapter.getApplicationContext() != context)
				// the port for management has a context of its own
				? ForwardingHandler.forClientsOnly(next, forwarder::getObject)
				: new ForwardingHandler(next, keys::getObject, SingletonSupplier.of(forwarder::getObject), reader,
						limit.getIfAvailable(), streams, (request, response) -> note(notice, request, response));
	}

	@Bean
	OwnerFilter smOwnerFilter(ObjectProvider<ReactiveKeyFinder> keys, ObjectProvider<Forwarder> forwarder,
			ServedShards served, ShutdownNotice notice) {
		return new OwnerFilter(keys::getObject, SingletonSupplier.of(forwarder::getObject), served,
				(exchange) -> exchange.getResponse().beforeCommit(() -> Mono.fromRunnable(() -> {
					if (!isEndpoint(exchange)) {
						note(notice, exchange.getRequest(), exchange.getResponse());
					}
				})));
	}

	private static void note(ShutdownNotice notice, ServerHttpRequest request, ServerHttpResponse response) {
		notice.requested(request.getHeaders()::getFirst).forEach(response.getHeaders()::set);
	}

	private static boolean isEndpoint(ServerWebExchange exchange) {
		return exchange.getAttribute(HandlerMapping.BEST_MATCHING_HANDLER_ATTRIBUTE) instanceof HandlerMethod method
				&& BootEndpoints.isOne(method.getBeanType());
	}

	/** Configuration of an embedded server. Tests with mocks start none. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(WebServerApplicationContext.class)
	static class ServerConfiguration {

		@Bean
		SmartInitializingSingleton smServerCheck(ShardKeys keys, SmProperties properties, ApplicationContext context) {
			return () -> {
				WebServer server = (context instanceof WebServerApplicationContext web) ? web.getWebServer() : null;
				// by name, because its class may be absent
				if (server != null && !server.getClass().getSimpleName().contains("Netty")) {
					SupportedServers.refuse(keys, properties, "Spring WebFlux",
							server.getClass().getSimpleName().replace("WebServer", ""));
				}
			};
		}

	}

	/** Configuration of Reactor Netty. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(NettyReactiveWebServerFactory.class)
	static class NettyConfiguration {

		@Bean
		HeaderLimit smHeaderLimit() {
			return new HeaderLimit();
		}

		/**
		 * The headers of an instance are longer than those of its client. Without an
		 * order, so that it follows the customizers for the application's own settings.
		 */
		@Bean
		WebServerFactoryCustomizer<NettyReactiveWebServerFactory> smHeaderLimitCustomizer(HeaderLimit limit) {
			return (factory) -> factory.addServerCustomizers(limit::takeOver);
		}

	}

}
