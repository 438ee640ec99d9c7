package dev.sm.internal.routing.servlet;

import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.ForwardingInfo;
import dev.sm.internal.routing.forward.UnverifiableException;
import jakarta.servlet.http.HttpServletRequest;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.http.HostPortHttpField;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.HttpURI;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EndPoint.SslSessionData;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpStream;
import org.eclipse.jetty.server.ProxyConnectionFactory.ProxyEndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.HostPort;
import org.eclipse.jetty.util.URIUtil;
import org.jspecify.annotations.Nullable;

import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Jetty customizer that restores the original client of a forwarded request, before
 * handlers and filters see it. So redirects, session cookies and the access log are
 * correct as well.
 */
public final class OriginalClientCustomizer implements HttpConfiguration.Customizer {

	private final ForwardingHeaderReader reader;

	private final int limit;

	private OriginalClientCustomizer(ForwardingHeaderReader reader, int limit) {
		this.reader = reader;
		this.limit = limit;
	}

	/** Adds it to all connectors, and lets instances send more headers than clients. */
	public static void install(Server server, ForwardingHeaderReader reader) {
		Arrays.stream(server.getConnectors())
			.flatMap((connector) -> connector.getConnectionFactories().stream())
			.filter(HttpConfiguration.ConnectionFactory.class::isInstance)
			.map((factory) -> ((HttpConfiguration.ConnectionFactory) factory).getHttpConfiguration())
			.distinct()
			.forEach((http) -> {
				List<HttpConfiguration.Customizer> customizers = new ArrayList<>(http.getCustomizers());
				customizers
					.replaceAll((each) -> (each instanceof SecureRequestCustomizer tls) ? new ForClients(tls) : each);
				customizers.add(0, new OriginalClientCustomizer(reader, http.getRequestHeaderSize()));
				http.setCustomizers(customizers);
				http.setRequestHeaderSize(http.getRequestHeaderSize() + ForwardingInfo.MARGIN);
			});
	}

	/**
	 * Sends {@code 100 Continue} if a request expects it. Otherwise Jetty resets the
	 * connection, with the response on its way, if the application ignores the body.
	 */
	static void askForBody(HttpServletRequest request) {
		ServletContextRequest.getServletContextRequest(request)
			.getServletChannel()
			.getResponse()
			.writeInterim(HttpStatus.CONTINUE_100, HttpFields.EMPTY);
	}

	@Override
	public Request customize(Request request, HttpFields.Mutable responseHeaders) {
		String signature = request.getHeaders().get(ForwardingInfo.HEADER);
		String uri = ServletProxiedRequest.uri(request.getHttpURI().getPath(), request.getHttpURI().getQuery());
		if (signature == null) {
			int length = request.getMethod().length() + uri.length() + ServletProxiedRequest.REQUEST_OVERHEAD;
			for (HttpField header : request.getHeaders()) {
				length += header.getName().length() + header.getValue().length() + 4;
			}
			if (length > this.limit) {
				throw new HttpException.RuntimeException(HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431);
			}
			return request;
		}
		try {
			ForwardingInfo forwarding = this.reader.read(signature, request.getMethod(), uri);
			request.setAttribute(ServletProxiedRequest.ARRIVAL, new Arrival(forwarding, () -> {
				// needs the response, so the filter calls askForBody
			}));
			request.addHttpStreamWrapper(Chunked::new);
			long length = request.getHeaders().contains(HttpHeader.TRANSFER_ENCODING) ? Long.MAX_VALUE
					: request.getLength();
			request.addHttpStreamWrapper((stream) -> new AnnouncedClose(stream, length));
			return new Original(request, forwarding.client());
		}
		catch (UnverifiableException ex) {
			// the filter finds the header, and refuses the request
			return request;
		}
		catch (GeneralSecurityException ex) {
			throw new HttpException.RuntimeException(HttpStatus.BAD_REQUEST_400, ex);
		}
	}

	/**
	 * Leaves out forwarded requests, whose TLS connection is not the client's: their host
	 * need not be in the certificate of this instance. A subclass, or Jetty adds another.
	 */
	private static final class ForClients extends SecureRequestCustomizer {

		private final SecureRequestCustomizer tls;

		private ForClients(SecureRequestCustomizer tls) {
			this.tls = tls;
		}

		@Override
		public Request customize(Request request, HttpFields.Mutable responseHeaders) {
			return (request.getAttribute(ServletProxiedRequest.ARRIVAL) != null) ? request
					: this.tls.customize(request, responseHeaders);
		}

	}

	/**
	 * Sends each response without a length in chunks. If the connection will not be used
	 * again, Jetty would end the body by closing it. The first instance could not tell
	 * that from a failure, and would pass on a part as the whole.
	 */
	private static final class Chunked extends HttpStream.Wrapper {

		private Chunked(HttpStream stream) {
			super(stream);
		}

		@Override
		public void send(MetaData.Request request, MetaData.@Nullable Response response, boolean last,
				ByteBuffer content, Callback callback) {
			if (response != null && !last && response.getStatus() >= HttpStatus.OK_200
					&& response.getContentLength() < 0 && response.getTrailersSupplier() == null) {
				// the chance of trailers makes Jetty use chunks
				response = new MetaData.Response(response.getStatus(), response.getReason(), response.getHttpVersion(),
						response.getHttpFields(), -1, () -> null);
			}
			super.send(request, response, last, content, callback);
		}

	}

	/**
	 * Announces the end of the connection if the response starts before the body was
	 * read. Jetty may close it without a word, when it has the next client's request.
	 */
	private static final class AnnouncedClose extends HttpStream.Wrapper {

		private final AtomicLong unread;

		private AnnouncedClose(HttpStream stream, long length) {
			super(stream);
			this.unread = new AtomicLong(length);
		}

		@Override
		public Content.@Nullable Chunk read() {
			Content.Chunk chunk = super.read();
			if (chunk != null) {
				this.unread.updateAndGet((left) -> chunk.isLast() ? 0 : left - chunk.remaining());
			}
			return chunk;
		}

		@Override
		public void send(MetaData.Request request, MetaData.@Nullable Response response, boolean last,
				ByteBuffer content, Callback callback) {
			if (response != null && response.getStatus() >= HttpStatus.OK_200 && this.unread.get() > 0) {
				response = new MetaData.Response(response.getStatus(), response.getReason(), response.getHttpVersion(),
						HttpFields.build(response.getHttpFields()).put(HttpFields.CONNECTION_CLOSE),
						response.getContentLength(), response.getTrailersSupplier());
			}
			super.send(request, response, last, content, callback);
		}

	}

	/** Request as the first instance saw it. */
	private static final class Original extends Request.Wrapper {

		private final HttpURI uri;

		private final HttpFields headers;

		private final ConnectionMetaData connection;

		private final @Nullable SslSessionData tls;

		private Original(Request request, ClientView client) throws GeneralSecurityException {
			super(request);
			this.uri = HttpURI.build(request.getHttpURI())
				.scheme(client.scheme())
				.host(client.server())
				.port(client.port())
				.asImmutable();
			HttpFields.Mutable headers = HttpFields.build(request.getHeaders()).remove(ForwardingInfo.HEADER);
			StringUtils.commaDelimitedListToSet(client.added()).forEach(headers::remove);
			if (!client.connection().isEmpty()) {
				headers.put(HttpHeader.CONNECTION, client.connection());
			}
			HostPort host = new HostPort(Objects.requireNonNullElse(headers.get(HttpHeader.HOST), client.server()));
			if (!host.getHost().equalsIgnoreCase(this.uri.getHost())
					|| host.getPort(URIUtil.getDefaultPortForScheme(client.scheme())) != client.port()) {
				// Jetty refuses a request whose header differs from its URI
				headers.put(new HostPortHttpField(client.server(), client.port()));
			}
			this.headers = headers.asImmutable();
			this.connection = new ConnectionMetaData.Wrapper(request.getConnectionMetaData()) {

				@Override
				public SocketAddress getRemoteSocketAddress() {
					return InetSocketAddress.createUnresolved(client.address(), Math.max(client.remotePort(), 0));
				}

				@Override
				public Connection getConnection() {
					return headers.contains(HttpHeader.UPGRADE) ? ofClient(super.getConnection(), client)
							: super.getConnection();
				}

				@Override
				public boolean isSecure() {
					return client.scheme().equals("https");
				}

			};
			// not the TLS session of the instance between, which all its clients share
			X509Certificate[] chain = client.chain();
			this.tls = (chain != null) ? SslSessionData.from(null, null, "", chain) : null;
		}

		/** A WebSocket takes over the end point, and asks that for its client. */
		private static Connection ofClient(Connection connection, ClientView client) {
			EndPoint own = connection.getEndPoint();
			int port = Math.max(client.remotePort(), 0);
			// a name, which a proxy may have sent, must not be looked up
			EndPoint original = new ProxyEndPoint(own, own.getLocalSocketAddress(),
					Forwarder.isIpAddress(client.address()) ? new InetSocketAddress(client.address(), port)
							: InetSocketAddress.createUnresolved(client.address(), port));
			return (Connection) Proxy.newProxyInstance(Connection.class.getClassLoader(),
					new Class<?>[] { Connection.class },
					(proxy, method, arguments) -> method.getName().equals("getEndPoint") ? original
							: ReflectionUtils.invokeMethod(method, connection, arguments));
		}

		@Override
		public HttpURI getHttpURI() {
			return this.uri;
		}

		@Override
		public HttpFields getHeaders() {
			return this.headers;
		}

		@Override
		public ConnectionMetaData getConnectionMetaData() {
			return this.connection;
		}

		@Override
		public boolean isSecure() {
			return this.connection.isSecure();
		}

		@Override
		public @Nullable Object getAttribute(String name) {
			return SslSessionData.ATTRIBUTE.equals(name) ? this.tls : super.getAttribute(name);
		}

	}

}
