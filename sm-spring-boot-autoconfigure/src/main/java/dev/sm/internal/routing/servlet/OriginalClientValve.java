package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.ForwardingInfo;
import dev.sm.internal.routing.forward.UnverifiableException;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;
import org.apache.coyote.ActionCode;
import org.apache.coyote.ContinueResponseTiming;
import org.apache.coyote.UpgradeProtocol;
import org.apache.coyote.http11.AbstractHttp11Protocol;
import org.apache.coyote.http2.Http2Protocol;
import org.apache.tomcat.util.http.MimeHeaders;
import org.apache.tomcat.util.net.SSLSupport;
import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * Tomcat valve that restores the original client of a forwarded request, before other
 * valves and filters see it. So redirects, session cookies and the access log are correct
 * as well.
 */
public final class OriginalClientValve extends ValveBase {

	/** How many more headers an instance may send than a client. */
	private static final int MORE_HEADERS = 16;

	private final ForwardingHeaderReader reader;

	private final Map<Connector, Limits> limits = new ConcurrentHashMap<>();

	public OriginalClientValve(ForwardingHeaderReader reader) {
		super(true);
		this.reader = reader;
	}

	/** Lets instances send more headers than clients, whose limits the valve checks. */
	public void raiseLimits(Connector connector) {
		if (connector.getProtocolHandler() instanceof AbstractHttp11Protocol<?> http) {
			int count = http.getMaxHeaderCount();
			this.limits.put(connector,
					new Limits(http.getMaxHttpRequestHeaderSize(), (count > 0) ? count : Integer.MAX_VALUE));
			http.setMaxHttpRequestHeaderSize(http.getMaxHttpRequestHeaderSize() + ForwardingInfo.MARGIN);
			http.setMaxHeaderCount((count > 0) ? count + MORE_HEADERS : count);
		}
	}

	@Override
	public void invoke(Request request, Response response) throws IOException, ServletException {
		if (request.getAttribute(ServletProxiedRequest.BROKEN) instanceof Throwable failure) {
			// ends the asynchronous processing without an error page or a regular end
			request.setAttribute(ServletProxiedRequest.BROKEN, true);
			getNext().invoke(request, response);
			response.getCoyoteResponse().action(ActionCode.CLOSE_NOW, failure);
			response.setSuspended(true);
			return;
		}
		if (request.getMethod() == null || request.isAsync()) {
			// the request is malformed, or was here before
			getNext().invoke(request, response);
			return;
		}
		for (UpgradeProtocol protocol : request.getConnector().findUpgradeProtocols()) {
			if (protocol instanceof Http2Protocol http2 && "HTTP/2.0".equals(request.getProtocol())) {
				request.setAttribute(ServletProxiedRequest.WRITE_TIMEOUT, http2.getStreamWriteTimeout());
			}
		}
		String signature = request.getHeader(ForwardingInfo.HEADER);
		if (signature != null) {
			try {
				restore(request, response, ServletProxiedRequest.verify(this.reader, request, signature));
			}
			catch (UnverifiableException ex) {
				// the filter finds the header, and refuses the request without its body
				request.getCoyoteRequest().setExpectation(false);
			}
		}
		else if (exceedsLimits(request)) {
			response.sendError(400, "the headers are too long");
			return;
		}
		getNext().invoke(request, response);
	}

	private static void restore(Request request, Response response, ForwardingInfo forwarding) throws ServletException {
		ClientView client = forwarding.client();
		org.apache.coyote.Request coyote = request.getCoyoteRequest();
		coyote.getMimeHeaders().removeHeader(ForwardingInfo.HEADER);
		coyote.scheme().setString(client.scheme());
		coyote.serverName().setString(client.server());
		coyote.setServerPort(client.port());
		coyote.setRemotePort(client.remotePort());
		request.setSecure(client.scheme().equals("https"));
		request.setRemoteAddr(client.address());
		request.setRemoteHost(client.host());
		request.setAttribute(ServletProxiedRequest.FORWARDED, true);
		certify(request, client);
		// the TLS session of the instance between, which all its clients share
		request.removeAttribute(SSLSupport.SESSION_ID_KEY);
		coyote.getAttributes().remove(SSLSupport.SESSION_ID_KEY);
		if (!request.isRequestedSessionIdFromCookie() && !request.isRequestedSessionIdFromURL()) {
			request.setRequestedSessionSSL(false);
			request.setRequestedSessionId(null);
		}
		Set<String> added = StringUtils.commaDelimitedListToSet(client.added());
		if (StringUtils.startsWithIgnoreCase(request.getContentType(), "application/x-www-form-urlencoded")) {
			// over HTTP/1.1, Tomcat ignores a form that has neither this nor a length
			added.remove("Transfer-Encoding");
		}
		added.forEach(coyote.getMimeHeaders()::removeHeader);
		if (!client.connection().isEmpty()) {
			// Tomcat has already read it for this connection
			coyote.getMimeHeaders().setValue("Connection").setString(client.connection());
		}
		// Tomcat would accept each request immediately
		boolean expects = coyote.hasExpectation();
		coyote.setExpectation(false);
		request.setAttribute(ServletProxiedRequest.ARRIVAL, new Arrival(forwarding, () -> {
			coyote.setExpectation(expects);
			response.getCoyoteResponse().action(ActionCode.ACK, ContinueResponseTiming.ALWAYS);
		}));
	}

	/**
	 * Replaces the certificate of the forwarding instance. Tomcat reads the certificate
	 * from the connection on first use, and again if there is none, so it is requested
	 * before.
	 */
	private static void certify(Request request, ClientView client) throws ServletException {
		request.getAttribute(ServletProxiedRequest.CERTIFICATES);
		request.getCoyoteRequest().getAttributes().remove(ServletProxiedRequest.CERTIFICATES);
		try {
			request.setAttribute(ServletProxiedRequest.CERTIFICATES, client.chain());
		}
		catch (GeneralSecurityException ex) {
			throw new ServletException(ex);
		}
		if (client.certificates().isEmpty() && request.getConnector().getSecure()) {
			// without the attribute, Tomcat's own login asks the connection again
			request.setAttribute(ServletProxiedRequest.CERTIFICATES, new X509Certificate[0]);
			request.setRequest(new WithoutCertificate(request.getRequest()));
		}
	}

	private boolean exceedsLimits(Request request) {
		MimeHeaders headers = request.getCoyoteRequest().getMimeHeaders();
		int length = request.getMethod().length() + ServletProxiedRequest.uri(request).length()
				+ ServletProxiedRequest.REQUEST_OVERHEAD;
		for (int i = 0; i < headers.size(); i++) {
			length += headers.getName(i).getLength() + headers.getValue(i).getLength() + 4;
		}
		Limits limits = this.limits.get(request.getConnector());
		// HTTP/2 has its own limit for the number
		return limits != null && (length > limits.bytes
				|| (headers.size() > limits.count && request.getProtocol().startsWith("HTTP/1")));
	}

	/** Request that shows no chain of certificates instead of an empty one. */
	private static final class WithoutCertificate extends HttpServletRequestWrapper {

		private WithoutCertificate(HttpServletRequest request) {
			super(request);
		}

		@Override
		public @Nullable Object getAttribute(String name) {
			Object value = super.getAttribute(name);
			return (value instanceof X509Certificate[] chain && chain.length == 0) ? null : value;
		}

	}

	private record Limits(int bytes, int count) {

	}

}
