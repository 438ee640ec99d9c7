package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.ForwardingInfo;
import dev.sm.internal.routing.forward.UnverifiableException;
import jakarta.servlet.ServletException;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;
import org.apache.coyote.ActionCode;
import org.apache.coyote.ContinueResponseTiming;
import org.apache.tomcat.util.http.MimeHeaders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.StringUtils;

/**
 * Tomcat valve that restores the original client of a forwarded request, before other
 * valves and filters see it. So redirects, session cookies and the access log are correct
 * as well.
 */
public final class OriginalClientValve extends ValveBase {

	private static final Logger logger = LoggerFactory.getLogger(OriginalClientValve.class);

	private final ForwardingHeaderReader reader;

	private final AtomicBoolean warned = new AtomicBoolean();

	private volatile int limit = Integer.MAX_VALUE;

	public OriginalClientValve(ForwardingHeaderReader reader) {
		super(true);
		this.reader = reader;
	}

	/** Limits the size of clients' headers. */
	public void limitClients(int bytes) {
		this.limit = bytes;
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
		if (request.getMethod() == null) {
			// the request is malformed
			getNext().invoke(request, response);
			return;
		}
		String signature = request.getHeader(ForwardingInfo.HEADER);
		ForwardingInfo forwarding = null;
		if (signature != null) {
			request.getCoyoteRequest().getMimeHeaders().removeHeader(ForwardingInfo.HEADER);
			try {
				forwarding = ServletProxiedRequest.verify(this.reader, request, signature);
			}
			catch (UnverifiableException ex) {
				Refusal.send(response, ex);
				return;
			}
		}
		if (forwarding != null) {
			restore(request, response, forwarding);
			checkSession(request);
		}
		else if (length(request) > this.limit) {
			response.sendError(400, "the headers are too long");
			return;
		}
		getNext().invoke(request, response);
	}

	/** The session may be in the memory of another instance. */
	private void checkSession(Request request) {
		if (request.getRequestedSessionId() != null && !request.isRequestedSessionIdValid()
				&& this.warned.compareAndSet(false, true)) {
			logger.warn("A forwarded request has a session id that this instance does not know. If instances keep "
					+ "sessions in memory, users are logged out. Share sessions with Spring Session");
		}
	}

	private static void restore(Request request, Response response, ForwardingInfo forwarding) throws ServletException {
		ClientView client = forwarding.client();
		org.apache.coyote.Request coyote = request.getCoyoteRequest();
		coyote.scheme().setString(client.scheme());
		coyote.serverName().setString(client.server());
		coyote.setServerPort(client.port());
		coyote.setRemotePort(client.remotePort());
		request.setSecure(client.scheme().equals("https"));
		request.setRemoteAddr(client.address());
		request.setRemoteHost(client.host());
		request.setAttribute(ServletProxiedRequest.FORWARDED, true);
		certify(request, client);
		if (!request.isRequestedSessionIdFromCookie() && !request.isRequestedSessionIdFromURL()) {
			// the TLS session of the instance between, which all its clients share
			request.setRequestedSessionSSL(false);
			request.setRequestedSessionId(null);
		}
		StringUtils.commaDelimitedListToSet(client.added()).forEach(coyote.getMimeHeaders()::removeHeader);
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
	}

	private static int length(Request request) {
		MimeHeaders headers = request.getCoyoteRequest().getMimeHeaders();
		int length = request.getMethod().length() + ServletProxiedRequest.uri(request).length() + 14;
		for (int i = 0; i < headers.size(); i++) {
			length += headers.getName(i).getLength() + headers.getValue(i).getLength() + 4;
		}
		return length;
	}

}
