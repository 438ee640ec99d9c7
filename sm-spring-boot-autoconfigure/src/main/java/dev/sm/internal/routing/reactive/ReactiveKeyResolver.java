package dev.sm.internal.routing.reactive;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.KeyRoutes;
import dev.sm.internal.routing.forward.OwnerCheck;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.reactive.BindingContext;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.reactive.result.method.HandlerMethodArgumentResolver;
import org.springframework.web.reactive.result.method.annotation.CookieValueMethodArgumentResolver;
import org.springframework.web.reactive.result.method.annotation.PathVariableMethodArgumentResolver;
import org.springframework.web.reactive.result.method.annotation.RequestHeaderMethodArgumentResolver;
import org.springframework.web.reactive.result.method.annotation.RequestParamMethodArgumentResolver;
import org.springframework.web.server.ServerWebExchange;

/**
 * Resolver that checks the key of a method, and resolves its {@link Shard}. Spring
 * WebFlux allows no resolver before its own. So an {@link Advice} calls this one before
 * the method, and Spring's resolvers compute the key once more, with the same binders.
 * Thread-safe.
 */
public final class ReactiveKeyResolver implements HandlerMethodArgumentResolver {

	private final Supplier<KeyRoutes> routes;

	private final List<HandlerMethodArgumentResolver> others;

	public ReactiveKeyResolver(Supplier<KeyRoutes> routes, ConfigurableBeanFactory beans) {
		ReactiveAdapterRegistry types = ReactiveAdapterRegistry.getSharedInstance();
		this.routes = routes;
		this.others = List.of(new PathVariableMethodArgumentResolver(beans, types),
				new RequestParamMethodArgumentResolver(beans, types, false),
				new RequestHeaderMethodArgumentResolver(beans, types),
				new CookieValueMethodArgumentResolver(beans, types));
	}

	@Override
	public boolean supportsParameter(MethodParameter parameter) {
		return parameter.getParameterType() == Shard.class || parameter.getParameterType() == Checked.class;
	}

	@Override
	public Mono<Object> resolveArgument(MethodParameter parameter, BindingContext binders, ServerWebExchange exchange) {
		Mono<Void> checked = Mono.defer(() -> check(binders, exchange));
		return (parameter.getParameterType() == Checked.class) ? checked.then(Mono.empty())
				: checked.then(Mono.fromSupplier(() -> checkOf(exchange).shard(parameter)));
	}

	private Mono<Void> check(BindingContext binders, ServerWebExchange exchange) {
		KeyRoute route = this.routes.get().of(exchange.getAttribute(HandlerMapping.BEST_MATCHING_HANDLER_ATTRIBUTE));
		if (route == null) {
			return Mono.empty();
		}
		MethodParameter key = route.parameter();
		if (key == null) {
			checkOf(exchange).check(route
				.find(new ExchangeView(exchange.getRequest(), exchange.getRequiredAttribute(OwnerFilter.ORIGINAL_PATH),
						exchange.getAttributeOrDefault(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE, Map.of()))));
			return Mono.empty();
		}
		return this.others.stream()
			.filter((resolver) -> resolver.supportsParameter(key))
			.findFirst()
			.orElseThrow()
			.resolveArgument(key, binders, exchange)
			.doOnNext((value) -> checkOf(exchange).check(route.found(value)))
			.then();
	}

	private static OwnerCheck checkOf(ServerWebExchange exchange) {
		return exchange.getRequiredAttribute(OwnerCheck.ATTRIBUTE);
	}

	/**
	 * Type of the parameter that causes the check. It is an enum, which an adapter
	 * without this resolver, such as that of the port for management, leaves
	 * {@code null}.
	 */
	enum Checked {

	}

	/** Advice whose only effect is that its parameter is resolved. */
	@ControllerAdvice(annotations = Controller.class)
	public static final class Advice {

		@ModelAttribute
		void checkKey(@Nullable Checked smKeyChecked) {
			// the resolver has thrown if the method must not run
		}

	}

}
