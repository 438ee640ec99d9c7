package dev.sm.routing.client;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;

import dev.sm.routing.ShardOwner;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpHeaders;
import org.springframework.web.util.UriUtils;

/**
 * Utility for the headers with which instances inform clients about owners.
 */
final class OwnerHeaders {

	/** Request header with which a client asks for the owner. */
	static final String CLIENT = "Sm-Client";

	/** Request header with which a client permits a standby to serve the request. */
	static final String READ = "Sm-Read";

	/** Response header of an instance that is shutting down. */
	private static final String LEAVING = "Sm-Leaving";

	private static final int MAX_ADDRESS_LENGTH = 300;

	private OwnerHeaders() {
	}

	static void ask(HttpHeaders headers, boolean standby) {
		headers.set(CLIENT, "1");
		if (standby) {
			headers.set(READ, "standby");
		}
	}

	/**
	 * Reads the headers of a response. They may come from any server, so invalid ones are
	 * ignored.
	 */
	static void learn(HttpHeaders headers, URI target, Owners owners) {
		if (headers.getFirst(LEAVING) != null) {
			owners.leaving(target);
		}
		String shard = headers.getFirst("Sm-Shard");
		String address = headers.getFirst("Sm-Owner");
		if (shard == null || address == null || address.length() > MAX_ADDRESS_LENGTH) {
			return;
		}
		try {
			URI uri = new URI(address);
			String shardId = UriUtils.decode(shard, StandardCharsets.UTF_8);
			if (shardId.length() <= ShardSpec.MAX_ID_LENGTH && uri.getHost() != null && isAsSafe(target, uri)) {
				owners.learn(
						new ShardOwner(shardId, "", uri, number(headers.getFirst("Sm-Epoch")), ShardOwner.Role.OWNER),
						(int) number(headers.getFirst("Sm-Shards")));
			}
		}
		catch (URISyntaxException | IllegalArgumentException ex) {
			// the next response may be valid
		}
	}

	/**
	 * Requests may contain passwords: a TLS server never redirects to an address without
	 * TLS.
	 */
	private static boolean isAsSafe(URI asked, URI named) {
		return "https".equals(named.getScheme())
				|| ("http".equals(named.getScheme()) && !"https".equals(asked.getScheme()));
	}

	private static long number(@Nullable String text) {
		return (text != null) ? Long.parseLong(text) : 0;
	}

}
