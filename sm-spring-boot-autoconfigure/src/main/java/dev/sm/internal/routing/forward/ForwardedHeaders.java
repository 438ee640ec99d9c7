package dev.sm.internal.routing.forward;

import java.net.URI;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.routing.ShardOwner;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.message.BasicHttpRequest;

import org.springframework.util.StringUtils;

/**
 * Utility that copies the headers of forwarded requests and their responses, except for
 * hop-by-hop headers.
 */
public final class ForwardedHeaders {

	private static final Set<String> HOP_BY_HOP = Set.of("connection", "keep-alive", "proxy-connection",
			"transfer-encoding", "upgrade", "http2-settings", "expect", "content-length");

	private static final Pattern SEPARATOR = Pattern.compile("[\\x00-\\x20]");

	private ForwardedHeaders() {
	}

	/** Escapes what HTTP/2 can carry, and would end the request line of HTTP/1.1. */
	public static String escape(String uri) {
		return SEPARATOR.matcher(uri).replaceAll((found) -> "%%%02X".formatted((int) found.group().charAt(0)));
	}

	/** Whether a request without a body asks for a WebSocket. */
	public static boolean isHandshake(ProxiedRequest request) {
		AtomicBoolean socket = new AtomicBoolean();
		if (request.method().equals("GET") && has(request.client().connection(), "upgrade")) {
			request.headers((name, value) -> socket.compareAndSet(false,
					name.equalsIgnoreCase("Upgrade") && has(value, "websocket")));
		}
		return socket.get();
	}

	private static boolean has(String list, String token) {
		return Stream.of(StringUtils.tokenizeToStringArray(list, ",")).anyMatch(token::equalsIgnoreCase);
	}

	/**
	 * Returns the headers that the client did not send and that forwarding needs.
	 * @param sent whether the client has sent a header
	 */
	public static String added(Predicate<String> sent) {
		return Stream.of("Host", "Expect", "Transfer-Encoding", "Content-Length")
			.filter(sent.negate())
			.collect(Collectors.joining(","));
	}

	static HttpHost host(ShardOwner owner) {
		URI address = Objects.requireNonNull(owner.address(), "the owner must have an address");
		return new HttpHost(address.getScheme(), address.getHost(), address.getPort());
	}

	private static String prefix(ShardOwner owner) {
		String path = Objects.requireNonNullElse(Objects.requireNonNull(owner.address()).getRawPath(), "");
		return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
	}

	/**
	 * Creates the forwarded request.
	 * @param more further headers; only those of a trace replace the client's
	 */
	static HttpRequest request(ProxiedRequest request, ShardOwner owner, String signature, Map<String, String> more) {
		HttpRequest sent = new BasicHttpRequest(request.method(), host(owner), prefix(owner) + request.uri());
		request.headers((name, value) -> {
			if (name.equalsIgnoreCase("TE")) {
				// other codings would be for this connection only
				if (has(value, "trailers")) {
					sent.addHeader(name, "trailers");
				}
				return;
			}
			// the owner would read the client's header instead of the one that this
			// instance has signed
			if (!HOP_BY_HOP.contains(name.toLowerCase(Locale.ROOT)) && !name.equalsIgnoreCase(ForwardingInfo.HEADER)) {
				sent.addHeader(name, value);
			}
		});
		if (!sent.containsHeader("Host")) {
			sent.addHeader("Host", request.client().server() + ":" + request.client().port());
		}
		more.forEach((name, value) -> {
			if (!sent.containsHeader(name) || ForwardObservation.namesSpan(name)) {
				sent.setHeader(name, value);
			}
		});
		sent.addHeader(ForwardingInfo.HEADER, signature);
		return sent;
	}

	/**
	 * Copies the headers of the owner's response, except for its length.
	 * @param action called with the name and the value of each header
	 * @return the length of its body, or -1 if it is unknown
	 */
	public static long copyResponse(HttpResponse ownerResponse, BiConsumer<String, String> action) {
		long length = -1;
		for (Header header : ownerResponse.getHeaders()) {
			String name = header.getName().toLowerCase(Locale.ROOT);
			if (name.equals("content-length")) {
				length = Long.parseLong(header.getValue());
			}
			else if (name.equals("upgrade") && ownerResponse.getCode() == HttpStatus.SC_UPGRADE_REQUIRED) {
				// it names the protocol that the client must ask for
				action.accept(header.getName(), header.getValue());
			}
			else if (!HOP_BY_HOP.contains(name) && !header.getName().equalsIgnoreCase(ShardHeaders.LEAVING)) {
				action.accept(header.getName(), header.getValue());
			}
		}
		return length;
	}

}
