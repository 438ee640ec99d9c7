package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

import javax.net.ssl.SSLContext;

import dev.sm.internal.routing.RoutingChanges;
import dev.sm.internal.routing.ServedShards;
import dev.sm.routing.ShardOwner;
import io.micrometer.observation.ObservationRegistry;
import org.apache.hc.core5.http.EntityDetails;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.config.CharCodingConfig;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.BasicEntityDetails;
import org.apache.hc.core5.http.impl.bootstrap.AsyncRequesterBootstrap;
import org.apache.hc.core5.http.impl.bootstrap.HttpAsyncRequester;
import org.apache.hc.core5.http.nio.ssl.BasicClientTlsStrategy;
import org.apache.hc.core5.http.protocol.HttpProcessorBuilder;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.pool.PoolConcurrencyPolicy;
import org.apache.hc.core5.reactor.EndpointParameters;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;

/**
 * HTTP client that forwards requests to their owners. Thread-safe.
 * <p>
 * Each request is a {@link ForwardedRequest}, which asks this class where to go next and
 * lets it send each attempt as an {@link Exchange}. The HTTP client has no timeouts of
 * its own for these: one timer checks all exchanges, and aborts those whose owner is
 * silent or has lost its session.
 */
public final class Forwarder implements AutoCloseable {

	private static final Duration STALL_CHECK_INTERVAL = Duration.ofMillis(250);

	/** How long an owner is gone before its requests are aborted. */
	private static final Duration LOST_OWNER_GRACE = Duration.ofSeconds(1);

	/** The idle timeout of connections, shorter than that of Tomcat. */
	private static final TimeValue IDLE_TIMEOUT = TimeValue.ofSeconds(10);

	private static final int MAX_CONNECTIONS = 65536;

	private static final int BUFFER_SIZE = 16384;

	/** The limit for the headers of responses, far above those of the web servers. */
	static final int MAX_HEAD = 1 << 20;

	/** Many clients may reconnect at once, and each handshake takes some time. */
	private static final Duration HANDSHAKE_SLOT_TIMEOUT = Duration.ofMillis(200);

	private final TargetResolver targets;

	private final ServedShards served;

	private final RoutingChanges changes;

	private final ForwardingSigner signer;

	private final ForwardSettings settings;

	private final ObservationRegistry observations;

	private final @Nullable SSLContext tls;

	private @Nullable HttpAsyncRequester http;

	private final Semaphore handshakes;

	private final Map<Exchange, Flight> flights = new ConcurrentHashMap<>();

	private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, Forwarder::thread);

	private final AtomicBoolean stallCheckScheduled = new AtomicBoolean();

	private final Set<SocketRelay> relays = ConcurrentHashMap.newKeySet();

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
		this.handshakes = new Semaphore(settings.handshakes(), true);
		this.observations = observations;
		this.tls = tls;
		this.timer.setRemoveOnCancelPolicy(true);
	}

	/** The client's threads start with the first forwarded request. */
	private synchronized HttpAsyncRequester http() {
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
			}
			finally {
				current.setContextClassLoader(loader);
			}
		}
		return client;
	}

	private static HttpAsyncRequester client(@Nullable SSLContext tls) {
		return AsyncRequesterBootstrap.bootstrap()
			// all headers come from the original request
			.setHttpProcessor(HttpProcessorBuilder.create().build())
			.setHttp1Config(Http1Config.custom()
				.setBufferSize(BUFFER_SIZE)
				.setMaxHeaderCount(MAX_HEAD)
				.setMaxLineLength(MAX_HEAD)
				.setWaitForContinueTimeout(Timeout.DISABLED)
				.build())
			.setCharCodingConfig(CharCodingConfig.custom().setCharset(StandardCharsets.ISO_8859_1).build())
			.setPoolConcurrencyPolicy(PoolConcurrencyPolicy.LAX)
			.setDefaultMaxPerRoute(MAX_CONNECTIONS)
			.setTlsStrategy((tls != null) ? new BasicClientTlsStrategy(tls) : null)
			.create();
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

	/**
	 * Runs an action after the next change, or after a timeout.
	 * @param version the last version that the caller has seen
	 * @param nanos the timeout in nanoseconds
	 * @param action receives whether there was a change
	 */
	void afterChange(long version, long nanos, Consumer<Boolean> action) {
		CompletableFuture<Boolean> changed = this.changes.after(version);
		Future<?> end = this.timer.schedule(() -> changed.complete(false), nanos, TimeUnit.NANOSECONDS);
		changed.thenAcceptAsync((change) -> {
			end.cancel(false);
			action.accept(change);
		}, this.timer);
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

	/** Decides what to do next with a request that this instance could not serve. */
	ForwardingDecision decide(ProxiedRequest request, TargetResolver.Target target, @Nullable ShardOwner failed) {
		Arrival arrival = request.arrival();
		int count = (arrival != null) ? arrival.forwarding().count() : 0;
		long epoch = (arrival != null) ? arrival.forwarding().epoch() : 0;
		return ForwardingDecision.of(target.shardId(), target.owner(), isServedHere(target),
				this.targets.participantId(), count, epoch, this.settings.maxHops(), failed);
	}

	/**
	 * Signs a request for its owner. Returns {@code null} while no secret is available.
	 */
	private @Nullable String sign(ProxiedRequest request, ShardOwner owner) {
		Arrival arrival = request.arrival();
		int count = (arrival != null) ? arrival.forwarding().count() : 0;
		ForwardingInfo forwarding = new ForwardingInfo(count + 1, owner.epoch(), request.client());
		return this.signer.write(forwarding,
				new ForwardingSigner.Bound(owner.participantId(), request.method(), request.uri()));
	}

	/**
	 * Returns the headers that inform a client about the owner of a shard.
	 * @param client the value of {@link ShardHeaders#CLIENT}, or {@code null}
	 * @return the headers, empty unless the client asks for them and may know
	 */
	public Map<String, String> ownerHeaders(TargetResolver.Target target, @Nullable String client) {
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
		new ForwardedRequest(this, proxied, target, body).next();
	}

	/** Sends a request to an owner. */
	boolean send(ForwardedRequest forwarded, ShardOwner owner) {
		String signature = sign(forwarded.proxied(), owner);
		if (signature == null) {
			return false;
		}
		HttpHost host = ForwardedHeaders.host(owner);
		ForwardObservation observation = ForwardObservation.start(this.observations, forwarded.proxied().method(),
				String.valueOf(owner.address()));
		Map<String, String> added = new HashMap<>(observation.headers());
		added.putAll(forwarded.added());
		HttpRequest request = ForwardedHeaders.request(forwarded.proxied(), owner, signature, added);
		Exchange exchange = new Exchange(forwarded, request, entity(forwarded, request));
		this.flights.put(exchange, new Flight(forwarded.target(), owner, observation));
		exchange.connecting(http().connect(host, Timeout.DISABLED, null, exchange));
		scheduleStallCheck();
		return true;
	}

	/**
	 * Sends a WebSocket handshake to an owner. Returns {@code null} if that is currently
	 * not possible.
	 */
	@Nullable SocketHandshake openWebSocket(ProxiedRequest request, ShardOwner owner) {
		String signature = sign(request, owner);
		if (signature == null) {
			return null;
		}
		HttpHost host = ForwardedHeaders.host(owner);
		HttpRequest sent = ForwardedHeaders.request(request, owner, signature, Map.of());
		sent.addHeader("Connection", "Upgrade");
		sent.addHeader("Upgrade", "websocket");
		SocketHandshake handshake = new SocketHandshake(sent, this.relays);
		http().requestSession(host, Timeout.of(this.settings.connectTimeout()), new EndpointParameters(host, null),
				handshake);
		return handshake;
	}

	/**
	 * Limits the threads that wait for a handshake; {@code false} if none gets free in
	 * time.
	 */
	boolean acquireHandshakeSlot() throws InterruptedException {
		return this.handshakes.tryAcquire(HANDSHAKE_SLOT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
	}

	void releaseHandshakeSlot() {
		this.handshakes.release();
	}

	/**
	 * The body is only sent once the owner accepts the request, as is a request that must
	 * not be repeated.
	 */
	private static @Nullable EntityDetails entity(ForwardedRequest forwarded, HttpRequest request) {
		byte[] body = forwarded.body();
		if (body != null && body.length == 0 && forwarded.isIdempotent()) {
			return null;
		}
		long length = (body != null) ? body.length : forwarded.proxied().length();
		request.addHeader("Expect", "100-continue");
		if (length >= 0) {
			request.addHeader("Content-Length", Long.toString(length));
		}
		else {
			request.addHeader("Transfer-Encoding", "chunked");
		}
		return new BasicEntityDetails(length, null);
	}

	/**
	 * Records the end of an exchange.
	 * @return the owner of the exchange, or {@code null} if its end was already recorded
	 */
	@Nullable ShardOwner ended(Exchange exchange, String outcome) {
		Flight flight = this.flights.remove(exchange);
		if (flight == null) {
			return null;
		}
		flight.observation.ended(outcome);
		return flight.owner;
	}

	/** Checks the exchanges in progress at intervals, as long as there are any. */
	private void scheduleStallCheck() {
		if (!this.flights.isEmpty() && this.stallCheckScheduled.compareAndSet(false, true)) {
			this.timer.schedule(() -> {
				this.stallCheckScheduled.set(false);
				long now = System.nanoTime();
				this.flights.forEach((exchange, flight) -> flight.check(exchange, now));
				http().closeIdle(IDLE_TIMEOUT);
				scheduleStallCheck();
			}, STALL_CHECK_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
		}
	}

	/**
	 * Ends the event streams and WebSockets of other instances' shards, because this
	 * instance stops. Their clients reconnect.
	 */
	public void leave() {
		this.leaving = true;
		this.relays.forEach(SocketRelay::leave);
	}

	@Override
	public synchronized void close() {
		this.timer.shutdownNow();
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

		private final ForwardObservation observation;

		private final long start = System.nanoTime();

		private long lastProgressAt = this.start;

		private long sent;

		private long ownerSeenAt = this.start;

		private boolean ownerStopsGracefully;

		private Flight(TargetResolver.Target target, ShardOwner owner, ForwardObservation observation) {
			this.target = target;
			this.owner = owner;
			this.observation = observation;
		}

		private void check(Exchange exchange, long now) {
			if (exchange.sent() != this.sent) {
				this.sent = exchange.sent();
				this.lastProgressAt = now;
			}
			ForwardSettings settings = Forwarder.this.settings;
			if (isLost(exchange, now)) {
				exchange.abort(new IOException("the owner is gone"));
			}
			else if (!exchange.isConnected() && now - this.start > settings.connectTimeout().toNanos()) {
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
					&& now - this.ownerSeenAt > (exchange.isAccepted() ? LOST_OWNER_GRACE.toNanos() : 0);
		}

		private boolean isLater(ShardOwner known) {
			return known.epoch() > this.owner.epoch();
		}

	}

}
