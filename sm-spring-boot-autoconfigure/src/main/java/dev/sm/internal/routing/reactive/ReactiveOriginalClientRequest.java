package dev.sm.internal.routing.reactive;

import java.net.InetSocketAddress;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardingInfo;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpHeaders;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.http.server.reactive.SslInfo;
import org.springframework.util.StringUtils;

/**
 * Forwarded request that shows the original client.
 */
final class ReactiveOriginalClientRequest extends ServerHttpRequestDecorator {

	private final URI uri;

	private final HttpHeaders headers;

	private final InetSocketAddress client;

	private final @Nullable SslInfo tls;

	ReactiveOriginalClientRequest(ServerHttpRequest request, ClientView client) throws GeneralSecurityException {
		super(request);
		int usual = client.scheme().equals("https") ? 443 : 80;
		String port = (client.port() != usual && client.port() > 0) ? ":" + client.port() : "";
		this.uri = URI.create(client.scheme() + "://" + client.server() + port + ReactiveProxiedRequest.uri(request));
		Set<String> hidden = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
		hidden.addAll(StringUtils.commaDelimitedListToSet(client.added()));
		this.headers = without(request, hidden);
		if (!client.connection().isEmpty()) {
			this.headers.set(HttpHeaders.CONNECTION, client.connection());
		}
		this.client = new InetSocketAddress(client.address(), client.remotePort());
		X509Certificate[] chain = client.chain();
		this.tls = (chain != null) ? new Certificates(chain) : null;
	}

	/** Returns the headers without the forwarding header, and without others. */
	static HttpHeaders without(ServerHttpRequest request, Set<String> hidden) {
		HttpHeaders headers = new HttpHeaders();
		request.getHeaders().forEach((name, values) -> {
			if (!name.equalsIgnoreCase(ForwardingInfo.HEADER) && !hidden.contains(name)) {
				headers.addAll(name, values);
			}
		});
		return headers;
	}

	@Override
	public URI getURI() {
		return this.uri;
	}

	@Override
	public HttpHeaders getHeaders() {
		return this.headers;
	}

	@Override
	public InetSocketAddress getRemoteAddress() {
		return this.client;
	}

	/** The connection would have the certificate of the forwarding instance. */
	@Override
	public @Nullable SslInfo getSslInfo() {
		return this.tls;
	}

	/** Certificates of the original client. */
	private record Certificates(X509Certificate[] chain) implements SslInfo {

		@Override
		public @Nullable String getSessionId() {
			return null;
		}

		@Override
		public X509Certificate[] getPeerCertificates() {
			return this.chain;
		}

	}

}
