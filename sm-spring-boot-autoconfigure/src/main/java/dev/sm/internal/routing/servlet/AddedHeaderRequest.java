package dev.sm.internal.routing.servlet;

import java.util.Collections;
import java.util.Enumeration;
import java.util.List;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.jspecify.annotations.Nullable;

/**
 * Request with a header that its client has not sent.
 */
final class AddedHeaderRequest extends HttpServletRequestWrapper {

	private final String name;

	private final String value;

	AddedHeaderRequest(HttpServletRequest request, String name, String value) {
		super(request);
		this.name = name;
		this.value = value;
	}

	@Override
	public @Nullable String getHeader(String name) {
		return this.name.equalsIgnoreCase(name) ? this.value : super.getHeader(name);
	}

	@Override
	public Enumeration<String> getHeaders(String name) {
		return this.name.equalsIgnoreCase(name) ? Collections.enumeration(List.of(this.value)) : super.getHeaders(name);
	}

	@Override
	public Enumeration<String> getHeaderNames() {
		List<String> names = Collections.list(super.getHeaderNames());
		names.add(this.name);
		return Collections.enumeration(names);
	}

}
