package dev.sm.internal.routing.servlet;

import java.security.GeneralSecurityException;
import java.util.Collections;
import java.util.Enumeration;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardingInfo;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * Forwarded request that shows the original client in a WAR, where sm cannot configure
 * the container.
 */
final class OriginalClientRequest extends HttpServletRequestWrapper {

	private final ClientView client;

	private final Set<String> hidden = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

	private @Nullable Object certificates;

	OriginalClientRequest(HttpServletRequest request, ForwardingInfo forwarding) throws ServletException {
		super(request);
		this.client = forwarding.client();
		this.hidden.add(ForwardingInfo.HEADER);
		request.setAttribute(ServletProxiedRequest.FORWARDED, true);
		this.hidden.addAll(StringUtils.commaDelimitedListToSet(this.client.added()));
		try {
			this.certificates = this.client.chain();
		}
		catch (GeneralSecurityException ex) {
			throw new ServletException(ex);
		}
		request.setAttribute(ServletProxiedRequest.ARRIVAL, new Arrival(forwarding, () -> {
			// the container sends the expected response when the body is read
		}));
	}

	/** The container would return the certificate of the forwarding instance. */
	@Override
	public @Nullable Object getAttribute(String name) {
		return name.equals(ServletProxiedRequest.CERTIFICATES) ? this.certificates : super.getAttribute(name);
	}

	@Override
	public void setAttribute(String name, @Nullable Object value) {
		if (name.equals(ServletProxiedRequest.CERTIFICATES)) {
			this.certificates = value;
		}
		else {
			super.setAttribute(name, value);
		}
	}

	@Override
	public void removeAttribute(String name) {
		setAttribute(name, null);
	}

	@Override
	public @Nullable String getHeader(String name) {
		return this.hidden.contains(name) ? null : super.getHeader(name);
	}

	@Override
	public Enumeration<String> getHeaders(String name) {
		return this.hidden.contains(name) ? Collections.emptyEnumeration() : super.getHeaders(name);
	}

	@Override
	public Enumeration<String> getHeaderNames() {
		return Collections.enumeration(Collections.list(super.getHeaderNames())
			.stream()
			.filter((name) -> !this.hidden.contains(name))
			.toList());
	}

	@Override
	public String getScheme() {
		return this.client.scheme();
	}

	@Override
	public boolean isSecure() {
		return this.client.scheme().equals("https");
	}

	@Override
	public String getServerName() {
		return this.client.server();
	}

	@Override
	public int getServerPort() {
		return this.client.port();
	}

	@Override
	public String getRemoteAddr() {
		return this.client.address();
	}

	@Override
	public String getRemoteHost() {
		return this.client.host();
	}

	@Override
	public int getRemotePort() {
		return this.client.remotePort();
	}

	@Override
	public StringBuffer getRequestURL() {
		int usual = isSecure() ? 443 : 80;
		String port = (getServerPort() != usual && getServerPort() > 0) ? ":" + getServerPort() : "";
		return new StringBuffer(getScheme() + "://" + getServerName() + port + getRequestURI());
	}

}
