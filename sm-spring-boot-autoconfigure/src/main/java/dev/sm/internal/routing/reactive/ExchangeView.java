package dev.sm.internal.routing.reactive;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

import dev.sm.internal.routing.forward.KeyRoutes;
import dev.sm.internal.routing.key.RequestView;
import dev.sm.internal.routing.key.UnclearKeyException;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpCookie;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.server.RequestPath;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.web.reactive.HandlerMapping;
import org.springframework.web.server.ServerWebExchange;

/**
 * View of a received request, as Spring WebFlux presents it to a controller method.
 * Parameters do not include those of a form.
 *
 * @param originalPath the original path, before a filter has changed it
 * @param variables the variables of the matching pattern
 * @param unreadForm whether the handler may read parameters from a form, unchecked
 */
record ExchangeView(ServerHttpRequest request, RequestPath originalPath, Map<String, ?> variables,
		boolean unreadForm) implements RequestView {

	/**
	 * Finds the route of a request that Spring WebFlux has mapped to a handler.
	 */
	static KeyRoutes.@Nullable Match match(KeyRoutes routes, ServerWebExchange exchange, @Nullable Object handler,
			RequestPath originalPath) {
		ServerHttpRequest request = exchange.getRequest();
		String type = String.valueOf(request.getHeaders().getFirst(HttpHeaders.CONTENT_TYPE))
			.strip()
			.toLowerCase(Locale.ROOT);
		boolean form = type.startsWith(MediaType.APPLICATION_FORM_URLENCODED_VALUE) || type.startsWith("multipart/");
		return routes.match(
				new KeyRoutes.Mapped(handler, exchange.getAttribute(HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE),
						exchange.getAttributeOrDefault(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE, Map.of())),
				request.getPath().pathWithinApplication(),
				(variables) -> new ExchangeView(request, originalPath, variables, form));
	}

	@Override
	public String method() {
		return this.request.getMethod().name();
	}

	@Override
	public String path() {
		return this.originalPath.value().replaceAll(";[^/]*", "");
	}

	@Override
	public String applicationPath() {
		return this.originalPath.pathWithinApplication().value().replaceAll(";[^/]*", "");
	}

	@Override
	public @Nullable String header(String name) {
		return UnclearKeyException.only(name, texts(this.request.getHeaders().get(name)), false);
	}

	@Override
	public @Nullable String param(String name) {
		Map<String, List<String>> query = this.request.getQueryParams();
		return UnclearKeyException.only(name, texts(query.get(name)),
				this.unreadForm && !query.containsKey(name + "[]"));
	}

	@Override
	public @Nullable String cookie(String name) {
		HttpCookie cookie = this.request.getCookies().getFirst(name);
		return (cookie != null) ? cookie.getValue() : null;
	}

	/** Unlike Spring MVC, Spring WebFlux does not decode a cookie. */
	@Override
	public @Nullable String cookieValue(String name) {
		return cookie(name);
	}

	@Override
	public @Nullable String variable(String name) {
		return Objects.toString(this.variables.get(name), null);
	}

	private static List<String> texts(@Nullable List<@Nullable String> values) {
		return (values != null) ? values.stream().map((value) -> Objects.toString(value, "")).toList() : List.of();
	}

}
