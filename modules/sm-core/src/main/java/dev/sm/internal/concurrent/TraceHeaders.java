package dev.sm.internal.concurrent;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Turns a tracer's headers into one text, which takes a trace to the thread that runs a
 * call or a listener. Baggage comes from the application's clients, so names and values
 * are untrusted. Both are URL-encoded, in lines of {@code name:value}. Otherwise a line
 * break could forge another header, and a NUL would fail the insert of a message.
 */
public final class TraceHeaders {

	/** Fits the column of a message on every database; MySQL's takes 64 kB. */
	private static final int MAX_LENGTH = 32 * 1024;

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(TraceHeaders.class));

	private TraceHeaders() {
	}

	/** Leaves out a header that does not fit, so that baggage cannot fail a commit. */
	public static String write(Map<String, String> headers) {
		StringBuilder text = new StringBuilder();
		headers.forEach((name, value) -> {
			String line = (value != null) ? encode(name) + ":" + encode(value) + "\n" : "";
			if (text.length() + line.length() <= MAX_LENGTH) {
				text.append(line);
			}
			else {
				logger.atLevel(Level.WARN, "size")
					.log("A tracing header is left out, as all exceed {} bytes. Send less baggage", MAX_LENGTH);
			}
		});
		return text.toString();
	}

	/** Returns the value of one header in a text, or {@code null} if it has none. */
	public static @Nullable String read(String text, String name) {
		String prefix = encode(name) + ":";
		return text.lines()
			.filter((line) -> line.startsWith(prefix))
			.map((line) -> URLDecoder.decode(line.substring(prefix.length()), StandardCharsets.UTF_8))
			.findFirst()
			.orElse(null);
	}

	private static String encode(String text) {
		return URLEncoder.encode(text, StandardCharsets.UTF_8);
	}

}
