package dev.sm.internal.routing.reactive;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

import dev.sm.internal.routing.key.RequestView;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpCookie;
import org.springframework.http.server.reactive.ServerHttpRequest;

/**
 * View of a received request, as Spring WebFlux presents it to a controller method.
 * Repeated values are joined with commas, and parameters do not include those of a form.
 *
 * @param originalPath the original path, before a filter has changed it
 * @param variables the variables of the matching pattern
 */
record ExchangeView(ServerHttpRequest request, String originalPath, Map<String, ?> variables) implements RequestView {

	@Override
	public String method() {
		return this.request.getMethod().name();
	}

	@Override
	public String path() {
		return this.originalPath.replaceAll(";[^/]*", "");
	}

	@Override
	public @Nullable String header(String name) {
		return joined(this.request.getHeaders().get(name));
	}

	@Override
	public @Nullable String param(String name) {
		return joined(this.request.getQueryParams().get(name));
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

	private static @Nullable String joined(@Nullable List<@Nullable String> values) {
		return (values == null || values.isEmpty()) ? null
				: values.stream().map((value) -> Objects.toString(value, "")).collect(Collectors.joining(","));
	}

}
