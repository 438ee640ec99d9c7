package dev.sm.internal.routing.reactive;

import java.util.List;
import java.util.function.Supplier;

import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.KeyRoutes;
import dev.sm.internal.routing.forward.OwnerCheck;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.Conventions;
import org.springframework.core.MethodParameter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.ControllerAdvice;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.support.WebExchangeDataBinder;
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
				new CookieValueMethodArgumentResolver(beans, types),
				new RequestParamMethodArgumentResolver(beans, types, true));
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
		Object handler = exchange.getAttribute(HandlerMapping.BEST_MATCHING_HANDLER_ATTRIBUTE);
		if (this.routes.get().of(handler) == null
				&& !(this.routes.get().hasConfigured() && exchange.getAttribute(OwnerCheck.ATTRIBUTE) != null)) {
			return Mono.empty();
		}
		OwnerCheck check = checkOf(exchange);
		check.checkRequest(ExchangeView.match(this.routes.get(), exchange, handler,
				exchange.getRequiredAttribute(OwnerFilter.ORIGINAL_PATH)));
		KeyRoute route = check.route();
		MethodParameter key = (route != null) ? route.parameter() : null;
		if (route == null || key == null) {
			return Mono.empty();
		}
		if (!route.isArgument()) {
			return bind(key, binders, exchange).doOnNext((attribute) -> check.check(route.foundInField(attribute)))
				.then();
		}
		return this.others.stream()
			.filter((resolver) -> resolver.supportsParameter(key))
			.findFirst()
			.orElseThrow()
			.resolveArgument(key, binders, exchange)
			.doOnNext((value) -> check.check(route.found(value)))
			.then();
	}

	/** Binds a model attribute as Spring will, but keeps it out of the model. */
	private static Mono<Object> bind(MethodParameter parameter, BindingContext binders, ServerWebExchange exchange) {
		ModelAttribute named = parameter.getParameterAnnotation(ModelAttribute.class);
		String name = (named != null && !named.value().isEmpty()) ? named.value()
				: Conventions.getVariableNameForParameter(parameter);
		return Mono.defer(() -> {
			WebExchangeDataBinder binder = binders.createDataBinder(exchange, null, name,
					KeyRoutes.attributeType(parameter));
			return binder.construct(exchange)
				.then(Mono.defer(() -> binder.bind(exchange)))
				.then(Mono.fromSupplier(binder::getTarget));
		})
			// Spring reports it, if the parameter is a model attribute at all
			.onErrorComplete();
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
