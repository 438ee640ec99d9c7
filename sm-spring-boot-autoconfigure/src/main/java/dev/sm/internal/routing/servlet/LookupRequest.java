package dev.sm.internal.routing.servlet;

import java.io.BufferedReader;
import java.io.Reader;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.Part;
import org.jspecify.annotations.Nullable;

import org.springframework.http.MediaType;
import org.springframework.util.StringUtils;

/**
 * Request wrapper that is used to look up the key. It has no body, and its parameters are
 * those of the query. It hides the attributes that the mappings of Spring MVC set from
 * the original request.
 */
final class LookupRequest extends HttpServletRequestWrapper {

	private final Map<String, Object> attributes = new HashMap<>();

	private @Nullable Map<String, String[]> parameters;

	LookupRequest(HttpServletRequest request) {
		super(request);
	}

	/** Whether the body may have more parameters. */
	boolean hasForm() {
		String type = String.valueOf(getContentType()).strip().toLowerCase(Locale.ROOT);
		return type.startsWith(MediaType.APPLICATION_FORM_URLENCODED_VALUE) || type.startsWith("multipart/");
	}

	@Override
	public Map<String, String[]> getParameterMap() {
		if (this.parameters == null) {
			// the container would read a form
			this.parameters = (getContentType() != null) ? query() : super.getParameterMap();
		}
		return this.parameters;
	}

	private Map<String, String[]> query() {
		Map<String, String[]> query = new LinkedHashMap<>();
		for (String each : StringUtils.tokenizeToStringArray(getQueryString(), "&")) {
			String[] pair = each.split("=", 2);
			query.merge(decode(pair[0]), new String[] { (pair.length > 1) ? decode(pair[1]) : "" },
					StringUtils::concatenateStringArrays);
		}
		return query;
	}

	private static String decode(String text) {
		try {
			return URLDecoder.decode(text, StandardCharsets.UTF_8);
		}
		catch (IllegalArgumentException ex) {
			// the container refuses it if the application asks for a parameter
			return text;
		}
	}

	@Override
	public @Nullable String getParameter(String name) {
		String[] values = getParameterValues(name);
		return (values != null) ? values[0] : null;
	}

	@Override
	public Enumeration<String> getParameterNames() {
		return Collections.enumeration(getParameterMap().keySet());
	}

	@Override
	public String @Nullable [] getParameterValues(String name) {
		return getParameterMap().get(name);
	}

	@Override
	public ServletInputStream getInputStream() {
		throw new IllegalStateException("the body is not read before the filters");
	}

	@Override
	public BufferedReader getReader() {
		return new BufferedReader(Reader.nullReader());
	}

	@Override
	public Collection<Part> getParts() {
		return List.of();
	}

	@Override
	public @Nullable Part getPart(String name) {
		return null;
	}

	@Override
	public @Nullable Object getAttribute(String name) {
		return this.attributes.get(name);
	}

	@Override
	public void setAttribute(String name, @Nullable Object value) {
		this.attributes.compute(name, (same, before) -> value);
	}

	@Override
	public void removeAttribute(String name) {
		this.attributes.remove(name);
	}

	@Override
	public Enumeration<String> getAttributeNames() {
		return Collections.enumeration(this.attributes.keySet());
	}

}
