package dev.sm.internal.routing.servlet;

import java.io.IOException;

import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.internal.routing.forward.SocketRelay;
import dev.sm.shard.Shard;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletContext;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;

import org.springframework.util.ClassUtils;

/**
 * Kind of servlet container, with what forwarding needs beyond the Servlet API. That API
 * can upgrade a connection, but Tomcat then spins while a reader pauses, and does not
 * close the connection for other threads.
 */
public enum ServletContainer {

	/** Tomcat, embedded or with a WAR. */
	TOMCAT,

	/** Jetty, embedded or with a WAR. */
	JETTY,

	/** Spring's mock for tests. */
	MOCK,

	/** A container that sm does not support. */
	OTHER;

	/** Jetty hides its classes from a WAR. */
	private static final boolean JETTY_VISIBLE = ClassUtils
		.isPresent("org.eclipse.jetty.ee11.servlet.ServletContextRequest", ServletContainer.class.getClassLoader());

	public static ServletContainer of(ServletContext context) {
		for (Class<?> type = context.getClass(); type != null; type = type.getSuperclass()) {
			if (type.getName().startsWith("org.apache.catalina.")) {
				return TOMCAT;
			}
			if (type.getName().startsWith("org.eclipse.jetty.")) {
				return JETTY;
			}
			if (type.getName().startsWith("org.springframework.mock.")) {
				return MOCK;
			}
		}
		return OTHER;
	}

	/** Accepts a request that another instance has forwarded. */
	void accept(HttpServletRequest request, Arrival arrival) {
		arrival.accept();
		if (this == JETTY && JETTY_VISIBLE) {
			OriginalClientCustomizer.askForBody(request);
		}
	}

	boolean forwardsSockets() {
		return this == TOMCAT || (this == JETTY && JETTY_VISIBLE);
	}

	/** Joins the connection of a request with a relay, once the request completes. */
	void tunnel(HttpServletRequest request, SocketRelay relay) throws IOException, ServletException {
		if (this == TOMCAT) {
			TomcatTunnel.open(request, relay);
		}
		else {
			JettyTunnel.open(request, relay);
		}
	}

	/**
	 * Serves a request whose WebSocket, if it becomes one, closes when its shard leaves.
	 */
	void serveSocket(HttpServletRequest request, HttpServletResponse response, FilterChain chain, Shard shard,
			OpenStreams streams) throws IOException, ServletException {
		chain.doFilter((this == TOMCAT) ? new TomcatSocketRequest(request, shard, streams) : request, response);
		if (this == JETTY && JETTY_VISIBLE && request.getAttribute(JettyTunnel.UPGRADE) != null) {
			JettySocket.watch(request.getAttribute(JettyTunnel.UPGRADE), shard, streams);
		}
	}

}
