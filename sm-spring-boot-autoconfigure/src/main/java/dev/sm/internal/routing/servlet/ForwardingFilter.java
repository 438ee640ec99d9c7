package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.ForwardedHeaders;
import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.forward.ForwardingDecision;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.ForwardingInfo;
import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.internal.routing.forward.OwnerCheck;
import dev.sm.internal.routing.forward.ShardHeaders;
import dev.sm.internal.routing.forward.TargetResolver;
import dev.sm.internal.routing.forward.UnverifiableException;
import dev.sm.internal.routing.key.UnclearKeyException;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Servlet filter that forwards requests to the owner of their shard, before all other
 * filters. The owner receives the request unchanged, and is responsible for
 * authentication, validation and processing. Thread-safe.
 */
public final class ForwardingFilter implements Filter {

	/** Attribute with the shard that a request is served for. */
	static final String TARGET = ForwardingFilter.class.getName() + ".TARGET";

	/**
	 * Attribute that a controller method sets if it has lost its shard.
	 */
	static final String LOST = ForwardingFilter.class.getName() + ".LOST";

	private static final String MOCK_MVC_RESULT = "org.springframework.test.web.servlet.MockMvc.MVC_RESULT_ATTRIBUTE";

	private static final Logger logger = LoggerFactory.getLogger(ForwardingFilter.class);

	private final AtomicBoolean warned = new AtomicBoolean();

	private final Supplier<KeyFinder> keys;

	private final Supplier<Forwarder> forwarder;

	private final ForwardingHeaderReader reader;

	private final ServedShards served;

	private final OpenStreams streams;

	private final BiConsumer<HttpServletRequest, HttpServletResponse> beforeForward;

	/**
	 * Creates the filter.
	 * @param keys supplies the finder of keys, created for the first request
	 * @param forwarder supplies the forwarder, created for the first request to forward
	 * @param streams ends streams when their shard leaves
	 * @param beforeForward may add headers to the response of a forwarded request
	 */
	public ForwardingFilter(Supplier<KeyFinder> keys, Supplier<Forwarder> forwarder, ForwardingHeaderReader reader,
			ServedShards served, OpenStreams streams,
			BiConsumer<HttpServletRequest, HttpServletResponse> beforeForward) {
		this.keys = keys;
		this.forwarder = forwarder;
		this.reader = reader;
		this.served = served;
		this.streams = streams;
		this.beforeForward = beforeForward;
	}

	@Override
	public void doFilter(ServletRequest servletRequest, ServletResponse servletResponse, FilterChain chain)
			throws IOException, ServletException {
		HttpServletRequest request = (HttpServletRequest) servletRequest;
		HttpServletResponse response = (HttpServletResponse) servletResponse;
		Object broken = request.getAttribute(ServletProxiedRequest.BROKEN);
		if (broken instanceof Throwable failure) {
			throw new ServletException("the owner's response ended early", failure);
		}
		if (broken != null) {
			return;
		}
		if (request.getDispatcherType() != DispatcherType.REQUEST) {
			chain.doFilter(request, response);
			failIfLate(request);
			return;
		}
		String signature = request.getHeader(ForwardingInfo.HEADER);
		if (signature == null) {
			route(request, response, chain);
			return;
		}
		try {
			ForwardingInfo forwarding = ServletProxiedRequest.verify(this.reader, request, signature);
			route(new OriginalClientRequest(request, forwarding), response, chain);
		}
		catch (UnverifiableException ex) {
			this.forwarder.get().countRefusal(request.getMethod(), UnverifiableException.STATUS);
			Refusal.send(response, ex);
		}
	}

	private void route(HttpServletRequest request, HttpServletResponse response, FilterChain chain)
			throws IOException, ServletException {
		Arrival arrival = ServletProxiedRequest.arrival(request);
		if (arrival != null) {
			checkSession(request);
		}
		LookupRequest lookup = new LookupRequest(request);
		KeyRoute.Found found;
		try {
			found = this.keys.get().find(lookup);
		}
		catch (UnclearKeyException ex) {
			this.forwarder.get().countRefusal(request.getMethod(), HttpServletResponse.SC_BAD_REQUEST);
			Refusal.send(response, HttpServletResponse.SC_BAD_REQUEST, String.valueOf(ex.getMessage()));
			return;
		}
		request.setAttribute(ServletView.APPLICATION_PATH, ServletView.of(lookup).applicationPath());
		request.setAttribute(ServletView.ORIGINAL_PATH, request.getRequestURI());
		if (found == null) {
			accept(request, arrival);
			// the key may still be found, in a form
			chain.doFilter(request, watched(request, response, null));
			failIfLate(request);
			return;
		}
		TargetResolver.Target target = this.forwarder.get().targets().target(found);
		ForwardingDecision decision = this.forwarder.get()
			.decide(request.getMethod(), target, arrival, request::getHeader);
		if (decision.action() == ForwardingDecision.Action.SERVE) {
			decision.headers().forEach(response::setHeader);
			accept(request, arrival);
			request.setAttribute(TARGET, target);
			boolean chunked = arrival != null && request.getProtocol().equals("HTTP/1.1")
					&& request.getHeader("Upgrade") == null
					&& ServletContainer.of(request.getServletContext()) == ServletContainer.TOMCAT;
			HttpServletRequest complete = target.route().addsIdempotencyKey(request::getHeader)
					? new AddedHeaderRequest(request, target.route().idempotencyKey(), UUID.randomUUID().toString())
					: request;
			serve(complete, watched(request, chunked ? new ChunkedResponse(response) : response, decision.permit()),
					chain, decision.permit());
			if (request.getAttribute(LOST) == null || response.isCommitted()) {
				return;
			}
			response.reset();
			decision = this.forwarder.get()
				.decideAfterLoss(request.getMethod(), target, arrival, ServletProxiedRequest.hasBody(request));
		}
		if (decision.action() == ForwardingDecision.Action.FORWARD) {
			forward(request, response, target);
		}
		else {
			decision.headers().forEach(response::setHeader);
			Refusal.send(response, decision.status(), decision.reason());
		}
	}

	private HttpServletResponse watched(HttpServletRequest request, HttpServletResponse response,
			ServedShards.@Nullable RequestPermit permit) {
		if (!this.served.mayBeLate(request.getMethod())) {
			return response;
		}
		LateResponse watched = new LateResponse(response, () -> (permit != null && this.served.isLate(permit.shard()))
				|| (request.getAttribute(OwnerCheck.ATTRIBUTE) instanceof OwnerCheck check && check.isLate()));
		request.setAttribute(LateResponse.ATTRIBUTE, watched);
		return watched;
	}

	/** The container sends a response without a body by itself, after the filters. */
	private static void failIfLate(HttpServletRequest request) {
		if (request.getAttribute(LateResponse.ATTRIBUTE) instanceof LateResponse response
				&& !request.isAsyncStarted()) {
			response.check();
		}
	}

	/** The session may be in the memory of another instance. */
	private void checkSession(HttpServletRequest request) {
		if (request.getRequestedSessionId() != null && !request.isRequestedSessionIdValid()
				&& this.warned.compareAndSet(false, true)) {
			logger.warn("A forwarded request has a session id that this instance does not know. If instances keep "
					+ "sessions in memory, users are logged out. Share sessions with Spring Session");
		}
	}

	private static void accept(HttpServletRequest request, @Nullable Arrival arrival) {
		if (arrival != null) {
			ServletContainer.of(request.getServletContext()).accept(request, arrival);
		}
	}

	private void serve(HttpServletRequest request, HttpServletResponse response, FilterChain chain,
			ServedShards.@Nullable RequestPermit permit) throws IOException, ServletException {
		if (permit == null) {
			chain.doFilter(request, response);
			return;
		}
		try {
			if (request.getHeader("Upgrade") != null) {
				ServletContainer.of(request.getServletContext())
					.serveSocket(request, response, chain, permit.shard(), this.streams);
			}
			else {
				chain.doFilter(request, response);
			}
			failIfLate(request);
		}
		finally {
			if (request.isAsyncStarted()) {
				AsyncPermitHolder holder = new AsyncPermitHolder(permit, this.streams, request, response);
				request.getAsyncContext().addListener(holder);
				this.streams.add(permit.shard(), holder);
			}
			else {
				permit.close();
			}
		}
	}

	private void forward(HttpServletRequest request, HttpServletResponse response, TargetResolver.Target target)
			throws IOException {
		// MockMvc would return an empty 200 while the request is on its way
		if (request.getAttribute(MOCK_MVC_RESULT) != null) {
			Refusal.send(response, HttpServletResponse.SC_SERVICE_UNAVAILABLE, "this instance does not hold shard "
					+ target.shardId() + ", and MockMvc cannot forward; ShardManager.describe() tells why");
			return;
		}
		this.beforeForward.accept(request, response);
		ServletContainer container = ServletContainer.of(request.getServletContext());
		ServletProxiedRequest proxied = new ServletProxiedRequest(request, response, container);
		boolean connect = request.getMethod().equals("CONNECT");
		if (connect || (!container.forwardsSockets() && !ServletProxiedRequest.hasBody(request)
				&& ForwardedHeaders.isHandshake(proxied))) {
			this.forwarder.get().countRefusal(request.getMethod(), ShardHeaders.MISDIRECTED);
			Refusal.send(response, ShardHeaders.MISDIRECTED,
					"shard " + target.shardId() + " is owned by another instance, and "
							+ (connect ? "sm does not forward CONNECT; open WebSockets with HTTP/1.1"
									: "a WAR in Jetty cannot forward WebSockets; embed Jetty"));
			return;
		}
		Forwarder forwarder = this.forwarder.get();
		proxied.start((empty) -> forwarder.forward(proxied, target, empty ? new byte[0] : null),
				() -> forwarder.refuseBrokenBody(proxied));
	}

	/** Asynchronous request that keeps its shard until it completes. */
	private static final class AsyncPermitHolder implements AsyncListener, Runnable {

		private final ServedShards.RequestPermit permit;

		private final OpenStreams streams;

		private final HttpServletRequest request;

		private final HttpServletResponse response;

		private AsyncPermitHolder(ServedShards.RequestPermit permit, OpenStreams streams, HttpServletRequest request,
				HttpServletResponse response) {
			this.permit = permit;
			this.streams = streams;
			this.request = request;
			this.response = response;
		}

		/** Called when its shard leaves. */
		@Override
		public void run() {
			if (String.valueOf(this.response.getContentType()).startsWith("text/event-stream")) {
				this.request.getAsyncContext().complete();
			}
		}

		@Override
		public void onComplete(AsyncEvent event) {
			this.streams.remove(this.permit.shard(), this);
			this.permit.close();
		}

		@Override
		public void onStartAsync(AsyncEvent event) {
			event.getAsyncContext().addListener(this);
			// it may have become an event stream only now
			this.streams.add(this.permit.shard(), this);
		}

		@Override
		public void onTimeout(AsyncEvent event) {
			// its completion follows
		}

		@Override
		public void onError(AsyncEvent event) {
			// its completion follows
		}

	}

}
