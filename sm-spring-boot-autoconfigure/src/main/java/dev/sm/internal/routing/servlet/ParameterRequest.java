package dev.sm.internal.routing.servlet;

import java.net.URLDecoder;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.Map;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * Base class for requests that parse their own parameters, because the container would
 * consume the body for that.
 */
abstract class ParameterRequest extends HttpServletRequestWrapper {

	ParameterRequest(HttpServletRequest request) {
		super(request);
	}

	/** Returns the parameters, starting with those of the query. */
	abstract Map<String, String[]> parameters();

	/**
	 * Parses parameters like a container.
	 * @param query the query, or {@code null}
	 * @param form the form, or {@code null}
	 */
	Map<String, String[]> parse(@Nullable String query, byte @Nullable [] form) {
		String name = getCharacterEncoding();
		Charset charset = (name != null && Charset.isSupported(name)) ? Charset.forName(name) : StandardCharsets.UTF_8;
		Map<String, String[]> parameters = new LinkedHashMap<>();
		parse(query, StandardCharsets.UTF_8, parameters);
		parse((form != null) ? new String(form, StandardCharsets.ISO_8859_1) : null, charset, parameters);
		return parameters;
	}

	private static void parse(@Nullable String text, Charset charset, Map<String, String[]> parameters) {
		for (String each : StringUtils.tokenizeToStringArray(text, "&", false, true)) {
			String[] pair = each.split("=", 2);
			String value = (pair.length > 1) ? decode(pair[1], charset) : "";
			parameters.merge(decode(pair[0], charset), new String[] { value }, StringUtils::concatenateStringArrays);
		}
	}

	private static String decode(String text, Charset charset) {
		try {
			return URLDecoder.decode(text, charset);
		}
		catch (IllegalArgumentException ex) {
			// a '%' that is not an escape sequence is a literal
			return text;
		}
	}

	@Override
	public @Nullable String getParameter(String name) {
		String[] values = parameters().get(name);
		return (values != null) ? values[0] : null;
	}

	@Override
	public Map<String, String[]> getParameterMap() {
		return Collections.unmodifiableMap(parameters());
	}

	@Override
	public Enumeration<String> getParameterNames() {
		return Collections.enumeration(parameters().keySet());
	}

	@Override
	public String @Nullable [] getParameterValues(String name) {
		return parameters().get(name);
	}

}
