package dev.sm.internal.routing.servlet;

import java.util.Collections;
import java.util.List;
import java.util.Map;

import dev.sm.internal.routing.key.RequestView;
import dev.sm.internal.routing.key.UnclearKeyException;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.util.ServletRequestPathUtils;
import org.springframework.web.util.UrlPathHelper;
import org.springframework.web.util.WebUtils;

/**
 * View of a received request, as Spring MVC presents it to a controller method. Path
 * segments do not include parameters after {@code ;}.
 *
 * @param variables the variables of the matching pattern
 * @param unreadForm whether the handler may read parameters from a form, unchecked
 */
record ServletView(HttpServletRequest request, Map<String, ?> variables, boolean unreadForm) implements RequestView {

	/** Attribute with the original path, before a filter has changed it. */
	static final String ORIGINAL_PATH = ServletView.class.getName() + ".ORIGINAL_PATH";

	/** Attribute with the part of the original path that patterns match. */
	static final String APPLICATION_PATH = ServletView.class.getName() + ".APPLICATION_PATH";

	/** Returns a view with the variables of the controller method's pattern. */
	@SuppressWarnings("unchecked")
	static ServletView of(HttpServletRequest request) {
		Object variables = request.getAttribute(HandlerMapping.URI_TEMPLATE_VARIABLES_ATTRIBUTE);
		return new ServletView(request, (variables instanceof Map<?, ?> map) ? (Map<String, ?>) map : Map.of(), false);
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
	public String applicationPath() {
		Object sent = this.request.getAttribute(APPLICATION_PATH);
		if (sent == null && ServletRequestPathUtils.hasParsedRequestPath(this.request)) {
			sent = ServletRequestPathUtils.getParsedRequestPath(this.request).pathWithinApplication().value();
		}
		return (sent != null) ? UrlPathHelper.defaultInstance.removeSemicolonContent(sent.toString()) : path();
	}

	@Override
	public @Nullable String header(String name) {
		return UnclearKeyException.only(name, Collections.list(this.request.getHeaders(name)), false);
	}

	@Override
	public @Nullable String param(String name) {
		String[] values = this.request.getParameterValues(name);
		return UnclearKeyException.only(name, (values != null) ? List.of(values) : List.of(), this.unreadForm);
	}

	/** Returns the value as the container parses it, for example with quotes. */
	@Override
	public @Nullable String cookie(String name) {
		Cookie cookie = WebUtils.getCookie(this.request, name);
		return (cookie != null) ? cookie.getValue() : null;
	}

	@Override
	public @Nullable String variable(String name) {
		Object value = this.variables.get(name);
		return (value != null) ? value.toString() : null;
	}

}
