package dev.sm.internal.routing.reactive;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;

import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.KeyRoutes;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.http.server.RequestPath;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.reactive.result.method.RequestMappingInfo;
import org.springframework.web.reactive.result.method.RequestMappingInfoHandlerMapping;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.adapter.DefaultServerWebExchange;
import org.springframework.web.server.i18n.AcceptHeaderLocaleContextResolver;

/**
 * Finder of the key of a request before any filter has processed it. It searches the
 * handler mappings of Spring WebFlux, in their order, for the method that will serve the
 * request. It neither creates controllers nor changes request or response. Thread-safe.
 */
public final class ReactiveKeyFinder {

	private final List<HandlerMapping> mappings;

	private final KeyRoutes routes;

	private final ServerCodecConfigurer codecs = ServerCodecConfigurer.create();

	/**
	 * Creates a finder.
	 * @param mappings the mappings of Spring WebFlux in their order
	 * @param hiddenMethods whether the form parameter {@code _method} overrides the HTTP
	 * method
	 */
	public ReactiveKeyFinder(ApplicationContext context, KeyRoutes routes, List<HandlerMapping> mappings,
			boolean hiddenMethods) {
		this.routes = routes;
		this.mappings = routes.needed(mappings, ReactiveKeyFinder::methods)
			.stream()
			.map((mapping) -> (mapping instanceof RequestMappingInfoHandlerMapping methods)
					? new MethodLookup(methods, context, routes, hiddenMethods) : mapping)
			.toList();
		routes.warnOfUnused();
	}

	private static Collection<HandlerMethod> methods(HandlerMapping mapping) {
		return (mapping instanceof RequestMappingInfoHandlerMapping methods) ? methods.getHandlerMethods().values()
				: List.of();
	}

	/**
	 * Finds the key of a request.
	 * @param originalPath the original path, before a filter has changed it
	 * @return the key and its route; empty if any instance may serve the request
	 */
	Mono<KeyRoute.Found> find(ServerHttpRequest request, ServerHttpResponse response, RequestPath originalPath) {
		return match(request, response, originalPath).mapNotNull(KeyRoutes.Match::find);
	}

	/** Finds the route of a request if it is a configured one. */
	Mono<KeyRoutes.Match> matchConfigured(ServerWebExchange exchange, RequestPath originalPath) {
		return this.routes.hasConfigured()
				? match(exchange.getRequest(), exchange.getResponse(), originalPath).filter(KeyRoutes.Match::configured)
				: Mono.empty();
	}

	private Mono<KeyRoutes.Match> match(ServerHttpRequest request, ServerHttpResponse response,
			RequestPath originalPath) {
		if (this.mappings.isEmpty() && !this.routes.hasConfigured()) {
			return Mono.empty();
		}
		ServerWebExchange exchange = new DefaultServerWebExchange(request, new DiscardingResponse(response),
				(any) -> Mono.empty(), this.codecs, new AcceptHeaderLocaleContextResolver());
		return Flux.fromIterable(this.mappings)
			.concatMap((mapping) -> mapping.getHandler(exchange))
			.next()
			// Spring WebFlux responds with the reason
			.onErrorComplete()
			.singleOptional()
			.flatMap((handler) -> Mono
				.justOrEmpty(ExchangeView.match(this.routes, exchange, handler.orElse(null), originalPath)));
	}

	/** Response that ignores what a mapping writes during the lookup. */
	private static final class DiscardingResponse extends ServerHttpResponseDecorator {

		private final HttpHeaders headers = new HttpHeaders();

		private DiscardingResponse(ServerHttpResponse response) {
			super(response);
		}

		@Override
		public HttpHeaders getHeaders() {
			return this.headers;
		}

		@Override
		public boolean setStatusCode(@Nullable HttpStatusCode status) {
			return false;
		}

		@Override
		public Mono<Void> setComplete() {
			return Mono.empty();
		}

	}

	/**
	 * Copy of a handler mapping that finds methods without their controllers.
	 */
	private static final class MethodLookup extends RequestMappingInfoHandlerMapping {

		private static final String FOUND = MethodLookup.class.getName() + ".FOUND";

		private final KeyRoutes routes;

		/** The HTTP methods that a form may stand for. */
		private final List<HttpMethod> hidden;

		MethodLookup(RequestMappingInfoHandlerMapping original, ApplicationContext context, KeyRoutes routes,
				boolean hiddenMethods) {
			this.routes = routes;
			this.hidden = hiddenMethods ? List.of(HttpMethod.PUT, HttpMethod.PATCH, HttpMethod.DELETE) : List.of();
			setApiVersionStrategy(original.getApiVersionStrategy());
			setApplicationContext(context);
			original.getHandlerMethods().forEach((mapping, method) -> {
				registerMapping(mapping, method.getBean(), method.getMethod());
				routes.check(method,
						mapping.getPatternsCondition().getPatterns().stream().map(Object::toString).toList());
			});
		}

		@Override
		public Mono<Object> getHandler(ServerWebExchange exchange) {
			return super.getHandler(exchange).then(Mono.fromSupplier(() -> exchange.getAttribute(FOUND)));
		}

		/** Returns nothing, so that Spring only resolves the API version before. */
		@Override
		public Mono<HandlerMethod> getHandlerInternal(ServerWebExchange exchange) {
			return lookUp(exchange)
				.onErrorResume((ex) -> isForm(exchange.getRequest()),
						(ex) -> byForm(exchange).switchIfEmpty(Mono.error(ex)))
				.doOnNext((method) -> exchange.getAttributes().put(FOUND, method))
				.ignoreElement();
		}

		private Mono<HandlerMethod> lookUp(ServerWebExchange exchange) {
			return Mono.fromCallable(() -> lookupHandlerMethod(exchange));
		}

		private static boolean isForm(ServerHttpRequest request) {
			return request.getMethod().equals(HttpMethod.POST)
					&& MediaType.APPLICATION_FORM_URLENCODED.isCompatibleWith(request.getHeaders().getContentType());
		}

		/** The form is not read, but may name the HTTP method that is missing. */
		private Mono<HandlerMethod> byForm(ServerWebExchange exchange) {
			return Flux.fromIterable(this.hidden)
				.concatMap((method) -> lookUp(exchange.mutate().request((request) -> request.method(method)).build())
					.onErrorComplete(), 0)
				.filter((method) -> this.routes.of(method) != null)
				.next();
		}

		@Override
		protected boolean isHandler(Class<?> beanType) {
			return false;
		}

		@Override
		protected @Nullable RequestMappingInfo getMappingForMethod(Method method, Class<?> handlerType) {
			return null;
		}

	}

}
