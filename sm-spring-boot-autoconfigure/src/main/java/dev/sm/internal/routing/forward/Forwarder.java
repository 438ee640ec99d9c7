package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.regex.Pattern;

import javax.net.ssl.SSLContext;

import dev.sm.internal.routing.RoutingChanges;
import dev.sm.internal.routing.ServedShards;
import dev.sm.routing.ShardOwner;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.apache.hc.core5.http.EntityDetails;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.Method;
import org.apache.hc.core5.http.config.CharCodingConfig;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.BasicEntityDetails;
import org.apache.hc.core5.http.impl.bootstrap.AsyncRequesterBootstrap;
import org.apache.hc.core5.http.impl.bootstrap.HttpAsyncRequester;
import org.apache.hc.core5.http.nio.ssl.BasicClientTlsStrategy;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.http.protocol.HttpProcessorBuilder;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.pool.PoolConcurrencyPolicy;
import org.apache.hc.core5.reactor.EndpointParameters;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides for all web servers whether a request is served, forwarded or refused, and
 * forwards requests to their owners. Thread-safe.
 * <p>
 * Each request is a {@link ForwardedRequest}, which asks this class where to go next and
 * lets it send each attempt as an {@link Exchange}. The HTTP client has no timeouts of
 * its own for these: one timer checks all exchanges, and aborts those whose owner is
 * silent or has lost its session.
 */
public final class Forwarder implements AutoCloseable {

	static final int BAD_GATEWAY = 502;

	static final int UNAVAILABLE = 503;

	static final String MAY_HAVE_RUN = "; the request may have been executed";

	private static final Logger logger = LoggerFactory.getLogger(Forwarder.class);

	/** One for each MB of the heap, of which a web server needs about an eighth. */
	private static final int MAX_WAITING = (int) Math.min(8192, Runtime.getRuntime().maxMemory() >> 20);

	private static final Duration STALL_CHECK_INTERVAL = Duration.ofMillis(250);

	/** How long an owner is gone before its requests are aborted. */
	private static final Duration LOST_OWNER_GRACE = Duration.ofSeconds(1);

	private static final Pattern IP_ADDRESS = Pattern.compile("[\\d.]+|.*:.*");

	private static final int MAX_CONNECTIONS = 65536;

	/**
	 * For each owner. One client can begin many over HTTP/2, and each takes a connection.
	 */
	private static final int MAX_UPLOADS = 1024;

	private static final int BUFFER_SIZE = 16384;

	/** The limit for the headers of responses, far above those of the web servers. */
	static final int MAX_HEAD = 1 << 20;

	static final Http1Config HTTP = Http1Config.custom()
		.setBufferSize(BUFFER_SIZE)
		.setMaxHeaderCount(MAX_HEAD)
		.setMaxLineLength(MAX_HEAD)
		.setWaitForContinueTimeout(Timeout.DISABLED)
		.build();

	static final CharCodingConfig CODING = CharCodingConfig.custom().setCharset(StandardCharsets.ISO_8859_1).build();

	private final TargetResolver targets;

	private final ServedShards served;

	private final RoutingChanges changes;

	private final ForwardingSigner signer;

	private final ForwardSettings settings;

	private final ObservationRegistry observations;

	private final @Nullable SSLContext tls;

	private volatile @Nullable HttpAsyncRequester http;

	private final Map<Exchange, Flight> flights = new ConcurrentHashMap<>();

	private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, Forwarder::thread);

	/**
	 * A thread for each host name, whose lookup must block no event loop and no other
	 * owner.
	 */
	private final Map<String, ThreadPoolExecutor> lookups = new ConcurrentHashMap<>();

	private final WaitingRequests waiting;

	private final SecureRandom tokens = new SecureRandom();

	private final Map<SocketRelay, Flight> relays = new ConcurrentHashMap<>();

	private volatile boolean leaving;

	/**
	 * Creates a forwarder.
	 * @param served the shards that this instance serves
	 * @param tls the TLS context for owners with an https address, or {@code null} for
	 * the JVM's default
	 */
	public Forwarder(TargetResolver targets, ServedShards served, RoutingChanges changes, ForwardingSigner signer,
			ForwardSettings settings, @Nullable SSLContext tls, ObservationRegistry observations) {
		this.targets = targets;
		this.served = served;
		this.changes = changes;
		this.signer = signer;
		this.settings = settings;
		this.observations = observations;
		this.tls = tls;
		this.waiting = new WaitingRequests(changes, this.timer, MAX_WAITING);
	}

	private HttpAsyncRequester http() {
		HttpAsyncRequester client = this.http;
		return (client != null) ? client : start();
	}

	/** The client's threads start with the first forwarded request. */
	private synchronized HttpAsyncRequester start() {
		HttpAsyncRequester client = this.http;
		if (client == null) {
			Thread current = Thread.currentThread();
			ClassLoader loader = current.getContextClassLoader();
			// the client's threads must not keep the class loader of the first request
			current.setContextClassLoader(Forwarder.class.getClassLoader());
			try {
				client = client(this.tls);
				client.start();
				this.http = client;
				this.timer.scheduleWithFixedDelay(this::checkStalls, 0, STALL_CHECK_INTERVAL.toNanos(),
						TimeUnit.NANOSECONDS);
			}
			finally {
				current.setContextClassLoader(loader);
			}
		}
		return client;
	}

	static HttpAsyncRequester client(@Nullable SSLContext tls) {
		EarlyResponses early = new EarlyResponses();
		return AsyncRequesterBootstrap.bootstrap()
			// all headers come from the original request
			.setHttpProcessor(HttpProcessorBuilder.create().add(Forwarder::closeIfAmbiguous).add(early).build())
			.setStreamListener(early)
			.setHttp1Config(HTTP)
			.setCharCodingConfig(CODING)
			.setIOSessionDecorator(OwnerSession::new)
			.setPoolConcurrencyPolicy(PoolConcurrencyPolicy.LAX)
			.setDefaultMaxPerRoute(MAX_CONNECTIONS)
			.setTlsStrategy((tls != null) ? new BasicClientTlsStrategy(tls) : null)
			.create();
	}

	/**
	 * Ends the connection after a request whose end, or whose response's end, the owner
	 * may see elsewhere than HttpCore. The rest would become a part of the next client's
	 * exchange. HttpCore expects no body for {@code head} and {@code CONNECT}, and Netty
	 * expects one after the keys of an early draft of WebSocket. The response to a
	 * {@code HEAD} ends while its method may go on, as an event stream does.
	 */
	private static void closeIfAmbiguous(HttpRequest request, @Nullable EntityDetails entity, HttpContext context) {
		String method = request.getMethod();
		if (Method.HEAD.isSame(method) || Method.CONNECT.isSame(method)
				|| request.containsHeader("Sec-WebSocket-Key1")) {
			request.addHeader("Connection", "close");
		}
	}

	public TargetResolver targets() {
		return this.targets;
	}

	private static Thread thread(Runnable task) {
		Thread thread = new Thread(task, "sm-forward");
		thread.setDaemon(true);
		thread.setContextClassLoader(Forwarder.class.getClassLoader());
		return thread;
	}

	ServedShards served() {
		return this.served;
	}

	WaitingRequests waiting() {
		return this.waiting;
	}

	RoutingChanges changes() {
		return this.changes;
	}

	public ForwardSettings settings() {
		return this.settings;
	}

	/** Whether this instance serves a shard now. */
	public boolean isServedHere(TargetResolver.Target target) {
		ServedShards.RequestPermit permit = this.served.enter(target.service(), target.shardId());
		if (permit != null) {
			permit.close();
		}
		return permit != null;
	}

	/**
	 * Decides about a request that has just arrived. A forwarded request is never
	 * forwarded again. It runs only in the epoch that its sender knew, and before the
	 * sender's timeout. So an owner that wakes up does not run what was given up.
	 * @param arrival how it arrived, or {@code null} if a client has sent it
	 * @param header returns the value of a header of the request
	 */
	public ForwardingDecision decide(String method, TargetResolver.Target target, @Nullable Arrival arrival,
			Function<String, @Nullable String> header) {
		ServedShards.RequestPermit permit = this.served.enter(target.service(), target.shardId());
		if (permit != null) {
			if (arrival == null || arrival.isCurrent(permit.shard().epoch())) {
				return ForwardingDecision.serve(permit, ownerHeaders(target, header.apply(ShardHeaders.CLIENT)));
			}
			permit.close();
		}
		if (arrival != null) {
			return notHere(arrival);
		}
		if (this.targets.isUnknown(target)) {
			return refuse(method, HttpStatus.SC_NOT_FOUND, TargetResolver.UNKNOWN, Map.of());
		}
		if (this.targets.isStandby(target, method, header.apply(ShardHeaders.READ))) {
			return ForwardingDecision.serve(null, Map.of());
		}
		return this.settings.enabled() ? ForwardingDecision.FORWARD
				: refuse(method, ShardHeaders.MISDIRECTED,
						"shard " + target.shardId() + " is owned by another instance, and forwarding is disabled",
						ownerHeaders(target, header.apply(ShardHeaders.CLIENT)));
	}

	/**
	 * Decides about a request whose method has found that its shard is lost. The method
	 * may have had effects before, so only a safe request goes to the next owner.
	 * @param arrival how it arrived, or {@code null} if a client has sent it
	 * @param hasBody whether it has a body, which the method may have read
	 * @return never to serve it
	 */
	public ForwardingDecision decideAfterLoss(String method, TargetResolver.Target target, @Nullable Arrival arrival,
			boolean hasBody) {
		String reason = "shard " + target.shardId() + " was lost while the request was served";
		if (!Method.isSafe(method)) {
			return refuse(method, statusAfterLoss(method), reason + MAY_HAVE_RUN, Map.of());
		}
		if (hasBody || isServedHere(target) || !this.settings.enabled()) {
			return refuse(method, UNAVAILABLE, reason, Map.of());
		}
		return (arrival != null) ? notHere(arrival) : ForwardingDecision.FORWARD;
	}

	/**
	 * Returns the status for a request whose method has lost its shard; 503 would invite
	 * a repetition.
	 */
	public static int statusAfterLoss(String method) {
		return Method.isSafe(method) ? UNAVAILABLE : BAD_GATEWAY;
	}

	/** Not counted, because no client receives it. */
	private static ForwardingDecision notHere(Arrival arrival) {
		return ForwardingDecision.refuse(ShardHeaders.MISDIRECTED, "not here",
				Map.of(ForwardingInfo.NOT_HERE, Long.toString(arrival.forwarding().token())));
	}

	private ForwardingDecision refuse(String method, int status, String reason, Map<String, String> headers) {
		countRefusal(method, status);
		return ForwardingDecision.refuse(status, reason, headers);
	}

	/** Counts a response that sm makes itself, other than by a decision. */
	public void countRefusal(String method, int status) {
		new ForwardObservation(this.observations, method, (action) -> {
		}).refused(status);
	}

	ForwardObservation observe(ProxiedRequest request) {
		return new ForwardObservation(this.observations, request.method(), request::headers);
	}

	/**
	 * Returns the owner to which a request can be sent now, which may be this instance.
	 */
	@Nullable ShardOwner owner(TargetResolver.Target target) {
		return target.owner()
			.filter((owner) -> owner.address() != null
					&& (!owner.participantId().equals(this.targets.participantId()) || isServedHere(target)))
			.orElse(null);
	}

	/** Whether a shard has left its owner, or the owner or this instance stops. */
	boolean isMoving(TargetResolver.Target target, ShardOwner owner) {
		TargetResolver.Presence presence = this.targets.presence().apply(target.service(), owner.participantId());
		return this.leaving || presence != TargetResolver.Presence.LIVE
				|| target.owner().filter((known) -> known.epoch() == owner.epoch()).isEmpty();
	}

	/**
	 * Signs a request for its owner. Returns {@code null} while no secret is available.
	 */
	private @Nullable String sign(ProxiedRequest request, ShardOwner owner, long token, long expiry) {
		return this.signer.write(new ForwardingInfo(token, owner.epoch(), expiry, request.client()),
				new ForwardingSigner.Bound(owner.participantId(), request.method(), request.uri()));
	}

	/**
	 * Returns the headers that inform a client about the owner of a shard.
	 * @param client the value of {@link ShardHeaders#CLIENT}, or {@code null}
	 * @return the headers, empty unless the client asks for them and may know
	 */
	private Map<String, String> ownerHeaders(TargetResolver.Target target, @Nullable String client) {
		return (client == null || !this.settings.exposeOwner()) ? Map.of()
				: target.owner()
					.filter((owner) -> owner.address() != null)
					.map((owner) -> ShardHeaders.owner(owner, this.targets.count(target)))
					.orElse(Map.of());
	}

	/**
	 * Forwards a request, as soon as its shard has an owner. Returns at once.
	 * @param proxied the request, with the response for the client
	 * @param body the body if it was read before or is empty, otherwise {@code null}
	 */
	public void forward(ProxiedRequest proxied, TargetResolver.Target target, byte @Nullable [] body) {
		new ForwardedRequest(this, proxied, target, body).start();
	}

	/** Refuses a request whose body broke before it could be forwarded. */
	public void refuseBrokenBody(ProxiedRequest proxied) {
		observe(proxied).refused(HttpStatus.SC_BAD_REQUEST);
		proxied.refuse(HttpStatus.SC_BAD_REQUEST, ForwardedRequest.INTERRUPTED);
	}

	/**
	 * Whether an owner may get a streamed body now. Each client's connection may have
	 * one.
	 */
	boolean hasRoomForUpload(ProxiedRequest request, ShardOwner owner) {
		if (this.flights.size() < Math.min(MAX_UPLOADS, request.maxUploads())) {
			return true;
		}
		List<Exchange> uploads = this.flights.keySet()
			.stream()
			.filter((each) -> each.isUploading() && each.owner().participantId().equals(owner.participantId()))
			.toList();
		long own = uploads.stream().filter((each) -> each.proxied().connection().equals(request.connection())).count();
		return own == 0 || (own < request.maxUploads() && uploads.size() < MAX_UPLOADS);
	}

	/** Sends a request to an owner. */
	boolean send(ForwardedRequest forwarded, ShardOwner owner) {
		long token = this.tokens.nextLong();
		String signature = sign(forwarded.proxied(), owner, token, forwarded.expiry());
		if (signature == null) {
			return false;
		}
		HttpHost host = ForwardedHeaders.host(owner);
		Map<String, String> added = new HashMap<>(forwarded.added());
		Observation observation = forwarded.observation().attempt(String.valueOf(owner.address()), added);
		HttpRequest request = ForwardedHeaders.request(forwarded.proxied(), owner, signature, added);
		boolean handshake = forwarded.isHandshake();
		if (handshake) {
			request.addHeader("Connection", "Upgrade");
			request.addHeader("Upgrade", "websocket");
		}
		Exchange exchange = new Exchange(forwarded, owner, token, request, entity(forwarded, request));
		this.flights.put(exchange, new Flight(forwarded.target(), owner, observation));
		if (isIpAddress(host.getHostName())) {
			connect(exchange, host, handshake);
		}
		else {
			this.lookups
				.computeIfAbsent(host.getHostName(),
						(name) -> new ThreadPoolExecutor(0, 1, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(),
								Forwarder::thread))
				.execute(() -> connect(exchange, host, handshake));
		}
		return true;
	}

	/** Whether a host needs no lookup. */
	public static boolean isIpAddress(String host) {
		return IP_ADDRESS.matcher(host).matches();
	}

	private void connect(Exchange exchange, HttpHost host, boolean handshake) {
		if (exchange.isOver()) {
			return;
		}
		try {
			if (handshake) {
				exchange.connecting(http().requestSession(host, Timeout.DISABLED, new EndpointParameters(host, null),
						SocketHandshake.starting(exchange)));
			}
			else {
				exchange.connecting(http().connect(host, Timeout.DISABLED, null, exchange));
			}
		}
		catch (RuntimeException ex) {
			exchange.abort(ex);
		}
	}

	/**
	 * A streamed body is only sent when the owner asks for it; until then, the next owner
	 * can get it.
	 */
	private static @Nullable EntityDetails entity(ForwardedRequest forwarded, HttpRequest request) {
		byte[] body = forwarded.body();
		if (body != null && body.length == 0) {
			if (forwarded.proxied().length() == 0) {
				request.addHeader("Content-Length", "0");
			}
			return null;
		}
		long length = (body != null) ? body.length : forwarded.proxied().length();
		if (body == null) {
			request.addHeader("Expect", "100-continue");
		}
		if (length >= 0) {
			request.addHeader("Content-Length", Long.toString(length));
		}
		else {
			request.addHeader("Transfer-Encoding", "chunked");
		}
		return new BasicEntityDetails(length, null);
	}

	/** Records the end of an exchange. */
	void ended(Exchange exchange, String outcome) {
		Flight flight = this.flights.remove(exchange);
		if (flight != null) {
			flight.observation.lowCardinalityKeyValue("outcome", outcome).stop();
		}
	}

	/** Records that an exchange has become a WebSocket. */
	void upgraded(Exchange exchange, SocketRelay relay) {
		Flight flight = this.flights.get(exchange);
		if (flight != null) {
			this.relays.put(relay, flight);
		}
		ended(exchange, "answered");
	}

	private void checkStalls() {
		long now = System.nanoTime();
		this.flights.forEach((exchange, flight) -> guarded(() -> flight.check(exchange, now)));
		this.relays.forEach((relay, flight) -> guarded(() -> flight.check(relay)));
		this.lookups.values().removeIf((lookup) -> lookup.getCompletedTaskCount() > 0 && lookup.getPoolSize() == 0);
		guarded(() -> http().closeIdle(TimeValue.of(this.settings.idleTimeout())));
	}

	/** A failure must end neither the other checks nor their schedule. */
	private static void guarded(Runnable check) {
		try {
			check.run();
		}
		catch (RuntimeException | Error ex) {
			logger.warn("Could not check a forwarded request", ex);
		}
	}

	/**
	 * Ends the event streams and WebSockets of other instances' shards, because this
	 * instance stops. Their clients reconnect.
	 */
	public void leave() {
		this.leaving = true;
		this.relays.keySet().forEach(SocketRelay::leave);
	}

	/** Undoes {@link #leave()}, because this instance starts again. */
	public void stay() {
		this.leaving = false;
	}

	@Override
	public synchronized void close() {
		this.timer.shutdownNow();
		this.lookups.values().forEach(ThreadPoolExecutor::shutdownNow);
		if (this.http != null) {
			this.http.close(CloseMode.IMMEDIATE);
		}
	}

	/**
	 * Exchange in progress, with the time of its last activity before the response
	 * started.
	 */
	private final class Flight {

		private final TargetResolver.Target target;

		private final ShardOwner owner;

		private final Observation observation;

		private final long start = System.nanoTime();

		private long lastProgressAt = this.start;

		private long sent;

		private long ownerSeenAt = this.start;

		private boolean ownerStopsGracefully;

		private Flight(TargetResolver.Target target, ShardOwner owner, Observation observation) {
			this.target = target;
			this.owner = owner;
			this.observation = observation;
		}

		private void check(Exchange exchange, long now) {
			// how long a client may pause is up to the web servers
			if (exchange.sent() != this.sent || exchange.awaitsClient()) {
				this.sent = exchange.sent();
				this.lastProgressAt = now;
			}
			ForwardSettings settings = Forwarder.this.settings;
			if (exchange.hasClientLeft()) {
				exchange.abort(new IOException("the client has gone"));
			}
			else if (isLost(exchange, now)) {
				exchange.abort(new IOException("the owner is gone"));
			}
			else if (!exchange.isSent() && now - this.start > settings.connectTimeout().toNanos()) {
				exchange.abort(new IOException("could not connect to the owner in time"));
			}
			else if (exchange.isEventStream()
					&& (Forwarder.this.leaving || this.target.owner().filter(this::isLater).isPresent())) {
				exchange.abort(new IOException("the shard has moved, or this instance stops"));
			}
			else if (!exchange.isResponseStarted() && now - this.lastProgressAt > settings.timeout().toNanos()) {
				exchange.abort(new TimeoutException());
			}
		}

		/** An owner that hangs does not close its WebSockets. */
		private void check(SocketRelay relay) {
			if (relay.isOver()) {
				Forwarder.this.relays.remove(relay);
			}
			else if (Forwarder.this.leaving || this.target.owner().filter(this::isLater).isPresent()) {
				relay.leave();
			}
		}

		/**
		 * Whether the owner has lost its session. An owner that stops gracefully
		 * completes its requests after it has closed its session.
		 */
		private boolean isLost(Exchange exchange, long now) {
			TargetResolver.Presence presence = Forwarder.this.targets.presence()
				.apply(this.target.service(), this.owner.participantId());
			this.ownerStopsGracefully |= presence == TargetResolver.Presence.LEAVING;
			if (presence != TargetResolver.Presence.GONE) {
				this.ownerSeenAt = now;
			}
			return !this.ownerStopsGracefully
					&& now - this.ownerSeenAt > (exchange.isSent() ? LOST_OWNER_GRACE.toNanos() : 0);
		}

		private boolean isLater(ShardOwner known) {
			return known.epoch() > this.owner.epoch();
		}

	}

}
