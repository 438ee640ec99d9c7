package dev.sm.internal.routing.reactive;

import java.net.InetSocketAddress;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;

import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardingInfo;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import org.jspecify.annotations.Nullable;
import reactor.netty.transport.AddressUtils;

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
		int usual = (client.scheme().equalsIgnoreCase("https") || client.scheme().equalsIgnoreCase("wss")) ? 443 : 80;
		String port = (client.port() != usual && client.port() > 0) ? ":" + client.port() : "";
		URI own = request.getURI();
		this.uri = URI.create(client.scheme() + "://" + client.server() + port + own.getRawPath()
				+ ((own.getRawQuery() != null) ? "?" + own.getRawQuery() : ""));
		NettyRequests.of(request).requestHeaders().remove(ForwardingInfo.HEADER);
		this.headers = HttpHeaders.copyOf(request.getHeaders());
		// with a base path, the request already has a copy of Netty's headers
		this.headers.remove(ForwardingInfo.HEADER);
		StringUtils.commaDelimitedListToSet(client.added()).forEach(this.headers::remove);
		if (!client.connection().isEmpty()) {
			this.headers.set(HttpHeaders.CONNECTION, client.connection());
		}
		// a proxy may have given a name, whose lookup would block
		this.client = AddressUtils.createUnresolved(client.address(), client.remotePort());
		X509Certificate[] chain = client.chain();
		this.tls = (chain != null) ? new Certificates(chain) : null;
	}

	/**
	 * Asks the forwarding instance for the body. Reactor Netty would only do so when a
	 * controller reads it.
	 */
	void accept() {
		if (NettyRequests.of(this).requestHeaders().contains(HttpHeaders.EXPECT)) {
			NettyRequests.channel(this)
				.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE,
						Unpooled.EMPTY_BUFFER));
		}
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
