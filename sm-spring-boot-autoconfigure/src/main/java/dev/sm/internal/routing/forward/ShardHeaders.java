package dev.sm.internal.routing.forward;

import java.nio.charset.StandardCharsets;
import java.util.Map;

import dev.sm.routing.ShardOwner;
import org.jspecify.annotations.Nullable;

import org.springframework.web.util.UriUtils;

/**
 * Headers and error bodies that instances and their clients exchange.
 */
public final class ShardHeaders {

	/** Request header with which a client asks for the owner. */
	public static final String CLIENT = "Sm-Client";

	/** The HTTP status for requests that another instance must serve. */
	public static final int MISDIRECTED = 421;

	/** Request header with which a client permits a standby to serve the request. */
	public static final String READ = "Sm-Read";

	static final String READ_STANDBY = "standby";

	/** Response header of an instance that is shutting down. */
	static final String LEAVING = "Sm-Leaving";

	private ShardHeaders() {
	}

	/**
	 * Returns the headers of an instance that is shutting down. Clients of sm send other
	 * requests elsewhere.
	 * @param client the value of {@link #CLIENT}, or {@code null}
	 */
	public static Map<String, String> leaving(@Nullable String client) {
		return (client != null) ? Map.of("Connection", "close", LEAVING, "true") : Map.of("Connection", "close");
	}

	/**
	 * Returns the headers that inform a client about the owner of its request's shard.
	 * The id is percent-encoded, because a header carries only some ASCII characters.
	 */
	static Map<String, String> owner(ShardOwner owner, int count) {
		return Map.of("Sm-Owner", String.valueOf(owner.address()), "Sm-Shard",
				UriUtils.encode(owner.shardId(), StandardCharsets.UTF_8), "Sm-Epoch", Long.toString(owner.epoch()),
				"Sm-Shards", Integer.toString(count));
	}

	/**
	 * Returns the body of a rejection.
	 * @return {@code {"error": ...}} in UTF-8
	 */
	public static byte[] error(String reason) {
		return ("{\"error\":\"" + escaped(reason) + "\"}").getBytes(StandardCharsets.UTF_8);
	}

	private static String escaped(String text) {
		StringBuilder escaped = new StringBuilder(text.length());
		for (int i = 0; i < text.length(); i++) {
			char ch = text.charAt(i);
			if (ch == '"' || ch == '\\') {
				escaped.append('\\').append(ch);
			}
			else if (ch < 0x20) {
				escaped.append(String.format("\\u%04x", (int) ch));
			}
			else {
				escaped.append(ch);
			}
		}
		return escaped.toString();
	}

}
