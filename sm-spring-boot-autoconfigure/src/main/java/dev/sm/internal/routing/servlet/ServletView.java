package dev.sm.internal.routing.servlet;

import java.util.Collections;
import java.util.List;
import java.util.Map;

import dev.sm.internal.routing.key.RequestView;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.util.UrlPathHelper;
import org.springframework.web.util.WebUtils;

/**
 * View of a received request, as Spring MVC presents it to a controller method. Repeated
 * values are joined with commas, and path segments do not include parameters after {@code
 * ;}.
 *
 * @param variables the variables of the matching pattern
 */
record ServletView(HttpServletRequest request, Map<String, ?> variables) implements RequestView {

	/** Attribute with the original path, before a filter has changed it. */
	static final String ORIGINAL_PATH = ServletView.class.getName() + ".ORIGINAL_PATH";

	/** Returns a view with the variables of the controller method's pattern. */
	@SuppressWarnings("unchecked")
	static ServletView of(HttpServletRequest request) {
		Object variables = request.getAttribute(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE);
		return new ServletView(request, (variables instanceof Map<?, ?> map) ? (Map<String, ?>) map : Map.of());
	}

	@Override
	public String method() {
		return this.request.getMethod();
	}

	@Override
	public String path() {
		Object sent = this.request.getAttribute(ORIGINAL_PATH);
		String path = (sent != null) ? sent.toString() : this.request.getRequestURI();
		return UrlPathHelper.defaultInstance.removeSemicolonContent(path);
	}

	@Override
	public @Nullable String header(String name) {
		return joined(Collections.list(this.request.getHeaders(name)));
	}

	@Override
	public @Nullable String param(String name) {
		String[] values = this.request.getParameterValues(name);
		return (values != null) ? joined(List.of(values)) : null;
	}

	/** Returns the value as the container parses it, for example with quotes. */
	@Override
	public @Nullable String cookie(String name) {
		Cookie cookie = WebUtils.getCookie(this.request, name);
		return (cookie != null) ? cookie.getValue() : null;
	}

	private static @Nullable String joined(List<String> values) {
		return values.isEmpty() ? null : String.join(",", values);
	}

	@Override
	public @Nullable String variable(String name) {
		Object value = this.variables.get(name);
		return (value != null) ? value.toString() : null;
	}

}
