package dev.sm.internal.services.http;

import java.io.IOException;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.util.AntPathMatcher;
import org.springframework.util.PathMatcher;

/**
 * Keeps the bodies of requests to some paths from being parsed as forms. {@code curl -d}
 * declares every body as a form. The web server, Spring's filters or its multipart
 * resolver would then consume the body, and the handler would find it empty. This filter
 * must precede all others. Parameters in the query stay visible.
 */
public final class RawBodyFilter implements Filter {

	private static final String CONTENT_TYPE = RawBodyFilter.class.getName() + ".contentType";

	private final PathMatcher matcher = new AntPathMatcher();

	private final List<String> paths;

	/**
	 * Creates a filter.
	 * @param paths Ant patterns for paths below the context path
	 */
	public RawBodyFilter(String... paths) {
		this.paths = List.of(paths);
	}

	/**
	 * Returns the original content type of the body.
	 * @param request a request that has passed this filter
	 * @return the type, or {@code null} if this filter has not changed it
	 */
	public static @Nullable String contentType(ServletRequest request) {
		return (String) request.getAttribute(CONTENT_TYPE);
	}

	@Override
	public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
			throws IOException, ServletException {
		String type = request.getContentType();
		if (type != null && isForm(type) && request instanceof HttpServletRequest http && matches(http)) {
			request.setAttribute(CONTENT_TYPE, type);
			// Once the stream is taken, the web server reads parameters only from the
			// query.
			request.getInputStream();
			chain.doFilter(new NoForm(http), response);
			return;
		}
		chain.doFilter(request, response);
	}

	private static boolean isForm(String contentType) {
		String type = contentType.toLowerCase(Locale.ROOT);
		return type.contains(MediaType.APPLICATION_FORM_URLENCODED_VALUE) || type.startsWith("multipart/");
	}

	private boolean matches(HttpServletRequest request) {
		String path = request.getServletPath() + Objects.requireNonNullElse(request.getPathInfo(), "");
		return this.paths.stream().anyMatch((pattern) -> this.matcher.match(pattern, path));
	}

	/** Request whose body is not a form. */
	private static final class NoForm extends HttpServletRequestWrapper {

		NoForm(HttpServletRequest request) {
			super(request);
		}

		@Override
		public String getContentType() {
			return MediaType.APPLICATION_OCTET_STREAM_VALUE;
		}

		@Override
		public @Nullable String getHeader(String name) {
			return name.equalsIgnoreCase(HttpHeaders.CONTENT_TYPE) ? getContentType() : super.getHeader(name);
		}

		@Override
		public Enumeration<String> getHeaders(String name) {
			return name.equalsIgnoreCase(HttpHeaders.CONTENT_TYPE) ? Collections.enumeration(List.of(getContentType()))
					: super.getHeaders(name);
		}

	}

}
