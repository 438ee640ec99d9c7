package dev.sm.internal.message;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

import com.fasterxml.jackson.annotation.JsonTypeName;

/**
 * What a row says about the type of its event. It is a header line in front of the
 * tracing headers. Those are URL-encoded, so no baggage can forge the {@code @} with
 * which this line begins.
 *
 * @param name the name of the type that the event's method takes; empty for a message of
 * an inbox without methods
 * @param shared whether the inbox had several methods on the instance that sent it
 */
record EventType(String name, boolean shared) {

	static final EventType NONE = new EventType("", false);

	private static final String HEADER = "@type:";

	private static final String SHARED_HEADER = "@shared-type:";

	/** The name has no package, so that a class can move while its events wait. */
	static String nameOf(Class<?> type) {
		JsonTypeName annotation = type.getAnnotation(JsonTypeName.class);
		return (annotation != null && !annotation.value().isEmpty()) ? annotation.value() : type.getSimpleName();
	}

	static EventType fromHeaders(String headers) {
		boolean shared = headers.startsWith(SHARED_HEADER);
		if (!shared && !headers.startsWith(HEADER)) {
			return NONE;
		}
		String name = headers.substring(headers.indexOf(':') + 1, headers.indexOf('\n'));
		return new EventType(URLDecoder.decode(name, StandardCharsets.UTF_8), shared);
	}

	String toHeader() {
		if (this.name.isEmpty()) {
			return "";
		}
		return (this.shared ? SHARED_HEADER : HEADER) + URLEncoder.encode(this.name, StandardCharsets.UTF_8) + "\n";
	}

}
