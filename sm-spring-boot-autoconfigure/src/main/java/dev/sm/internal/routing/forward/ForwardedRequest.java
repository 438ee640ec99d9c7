package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;

import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.routing.ShardOwner;
import org.apache.hc.core5.http.EntityDetails;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.Method;
import org.apache.hc.core5.http.nio.DataStreamChannel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Request that is being forwarded to its owner, across all attempts. No thread waits for
 * it.
 * <p>
 * An attempt was certainly not executed only if none of it was sent, or if the receiver
 * says "not here". A missing {@code 100 Continue} proves nothing: it may be lost, and a
 * method may run without its body.
 */
final class ForwardedRequest {

	private static final Logger logger = LoggerFactory.getLogger(ForwardedRequest.class);

	private static final ThrottledLogger refusals = new ThrottledLogger(logger);

	private static final int BAD_REQUEST = 400;

	static final String INTERRUPTED = "the body of the request was interrupted";

	private static final int GATEWAY_TIMEOUT = 504;

	/** The first delay before the same owner is tried again; it doubles. */
	private static final Duration MIN_DELAY = Duration.ofMillis(10);

	private static final Duration MAX_DELAY = Duration.ofMillis(250);

	private final Forwarder forwarder;

	private final ProxiedRequest proxied;

	private final TargetResolver.Target target;

	private final ForwardObservation observation;

	private final Map<String, String> added;

	private final AtomicBoolean over = new AtomicBoolean();

	private volatile byte @Nullable [] body;

	private volatile long deadline;

	private volatile boolean declined;

	private volatile @Nullable Setback setback;

	private volatile boolean repeated;

	private volatile boolean bodyConsumed;

	private volatile int status;

	/**
	 * Creates a forwarded request.
	 * @param proxied the original request, with the response for the client
	 * @param body the body if it was read before or is empty
	 */
	ForwardedRequest(Forwarder forwarder, ProxiedRequest proxied, TargetResolver.Target target,
			byte @Nullable [] body) {
		this.forwarder = forwarder;
		this.proxied = proxied;
		this.target = target;
		this.body = body;
		this.observation = forwarder.observe(proxied);
		String name = target.route().idempotencyKey();
		this.added = name.isEmpty() ? Map.of() : Map.of(name, UUID.randomUUID().toString());
	}

	/** Whether it asks for a WebSocket. Any other request loses its {@code Upgrade}. */
	boolean isHandshake() {
		return this.body != null && this.body.length == 0 && ForwardedHeaders.isHandshake(this.proxied);
	}

	ProxiedRequest proxied() {
		return this.proxied;
	}

	TargetResolver.Target target() {
		return this.target;
	}

	byte @Nullable [] body() {
		return this.body;
	}

	ForwardObservation observation() {
		return this.observation;
	}

	/** Returns the headers of all attempts, unless the client has sent them. */
	Map<String, String> added() {
		return this.added;
	}

	/**
	 * Returns the time of day after which this instance may have given up an attempt that
	 * starts now. An owner whose clock is ahead declines only the first one for that.
	 */
	long expiry() {
		return this.declined ? Long.MAX_VALUE
				: System.currentTimeMillis() + this.forwarder.settings().timeout().toMillis();
	}

	/** Starts to forward the request. */
	void start() {
		if (hasHeader("Transfer-Encoding", (codings) -> !codings.strip().equalsIgnoreCase("chunked"))) {
			refuse(HttpStatus.SC_NOT_IMPLEMENTED, "only the transfer coding 'chunked' can be forwarded");
			return;
		}
		long length = this.proxied.length();
		if (this.body != null || length <= 0 || length > SmallBody.MAX_LENGTH || hasHeader("Expect", (any) -> true)) {
			start(this.body);
			return;
		}
		try {
			new RequestBody(this.proxied.body(), (int) length, new SmallBody(this::received),
					(cause) -> refuse(BAD_REQUEST, INTERRUPTED))
				.start();
		}
		catch (IOException | RuntimeException ex) {
			logger.debug("Could not read the body of a request", ex);
			refuse(BAD_REQUEST, INTERRUPTED);
		}
	}

	private void received(byte[] body) {
		if (body.length < this.proxied.length()) {
			refuse(BAD_REQUEST, INTERRUPTED);
		}
		else {
			start(body);
		}
	}

	private boolean hasHeader(String wanted, Predicate<String> values) {
		boolean[] found = { false };
		this.proxied.headers((name, value) -> found[0] |= name.equalsIgnoreCase(wanted) && values.test(value));
		return found[0];
	}

	private void start(byte @Nullable [] body) {
		this.body = body;
		this.deadline = System.nanoTime() + this.forwarder.settings().ownerWait().toNanos();
		next();
	}

	/** Sends the request to its owner, or waits until there is one. */
	private void next() {
		try {
			if (this.proxied.hasClientLeft()) {
				complete();
				return;
			}
			long version = this.forwarder.changes().version();
			long now = System.nanoTime();
			ShardOwner owner = this.forwarder.owner(this.target);
			Setback last = this.setback;
			if (last != null && last.owner.equals(owner) && last.until - now > 0) {
				await(version, last.until - now, last.reason);
			}
			else if (owner == null) {
				await(version, MAX_DELAY.toNanos(),
						"shard " + this.target.shardId() + " currently has no owner with an address");
			}
			else if (this.body == null && !this.forwarder.hasRoomForUpload(this.proxied, owner)) {
				await(version, MAX_DELAY.toNanos(),
						"too many uploads are under way to the owner of shard " + this.target.shardId());
			}
			else if (!this.forwarder.send(this, owner)) {
				await(version, MAX_DELAY.toNanos(), "this instance does not know the forwarding secret yet");
			}
		}
		catch (RuntimeException ex) {
			logger.warn("Could not forward a request of service {}", this.target.service(), ex);
			refuse(Forwarder.BAD_GATEWAY, "the request could not be forwarded");
		}
	}

	private void await(long version, long nanos, String reason) {
		long left = this.deadline - System.nanoTime();
		if (left <= 0) {
			giveUp(reason);
		}
		else if (!this.forwarder.waiting().add(this::next, version, Math.min(left, nanos))) {
			giveUp("too many requests are waiting for their owners");
		}
	}

	/** Refuses a request whose last attempt was not executed. */
	private void giveUp(String reason) {
		if (this.repeated && !Method.isSafe(this.proxied.method())) {
			refuse(Forwarder.BAD_GATEWAY, reason + Forwarder.MAY_HAVE_RUN);
		}
		else {
			refuse(Forwarder.UNAVAILABLE, reason + (this.repeated ? "" : "; the request was not executed"));
		}
	}

	/** Called when the owner has asked for the body. */
	RequestBody body(DataStreamChannel channel, Consumer<Exception> broken) throws IOException {
		byte[] whole = this.body;
		if (whole != null) {
			return new RequestBody(whole, channel, broken);
		}
		this.bodyConsumed = true;
		return new RequestBody(this.proxied.body(), RequestBody.BUFFER, channel, broken);
	}

	/** Called when the owner's response starts. */
	ProxiedRequest.@Nullable Sink startResponse(Exchange exchange, HttpResponse ownerResponse,
			@Nullable EntityDetails entity) throws IOException {
		this.status = ownerResponse.getCode();
		return this.proxied.startResponse(ownerResponse, entity != null, exchange);
	}

	/** Called when the client has received the whole response, or has disconnected. */
	void ended(Exchange exchange) {
		this.forwarder.ended(exchange, "answered");
		complete();
	}

	/** Called when the owner has accepted a WebSocket. */
	void upgraded(Exchange exchange, SocketRelay relay) {
		this.forwarder.upgraded(exchange, relay);
		if (this.over.compareAndSet(false, true)) {
			this.observation.answered(relay.response().getCode());
			this.proxied.upgrade(relay);
		}
	}

	/** Called when an attempt has failed, or its receiver has said "not here". */
	void failed(Exchange exchange, Exception cause) {
		ShardOwner owner = exchange.owner();
		this.forwarder.ended(exchange, exchange.isDeclined() ? "not_here" : exchange.isSent() ? "lost" : "not_sent");
		if (this.proxied.hasClientLeft()) {
			complete();
			return;
		}
		if (cause instanceof RequestBody.BrokenException && !exchange.isResponseStarted()) {
			// not broken off: Tomcat reports its own, unsent refusal as committed
			refuse(BAD_REQUEST, INTERRUPTED);
			return;
		}
		if (this.proxied.isCommitted()) {
			breakOff(owner, cause);
			return;
		}
		this.status = 0;
		this.proxied.reset();
		logger.debug("Participant {} did not answer a request for shard {}", owner.participantId(), owner.shardId(),
				cause);
		if (owner.address() != null) {
			TlsMistakes.log(owner.address(), cause);
		}
		String suffix = Method.isSafe(this.proxied.method()) ? "" : Forwarder.MAY_HAVE_RUN;
		if (exchange.unverified() != null) {
			String reason = "the owner of shard " + owner.shardId() + " has refused the header " + ForwardingInfo.HEADER
					+ ": " + exchange.unverified();
			refusals.atLevel(Level.WARN, "unverified")
				.log("Could not forward to {}: {}", owner.participantId(), reason);
			tryLater(owner, reason);
		}
		else if (exchange.isDeclined()) {
			this.declined = true;
			tryLater(owner, "shard " + owner.shardId() + " is moving");
		}
		else if (!exchange.isSent()) {
			tryLater(owner, "the owner of shard " + owner.shardId() + " did not respond");
		}
		else if (cause instanceof RequestBody.BrokenException) {
			refuse(BAD_REQUEST, INTERRUPTED);
		}
		else if (cause instanceof HttpException) {
			refuse(Forwarder.BAD_GATEWAY, (cause instanceof TlsMistakes.ExpectsTlsException)
					? String.valueOf(cause.getMessage()) : "the owner's response is not valid HTTP" + suffix);
		}
		else if (cause instanceof TimeoutException) {
			refuse(GATEWAY_TIMEOUT, "the owner did not respond within " + this.forwarder.settings().timeout().toMillis()
					+ " ms" + suffix);
		}
		else if ((suffix.isEmpty() || !this.added.isEmpty()) && !this.bodyConsumed && !this.repeated) {
			this.repeated = true;
			tryLater(owner, "the owner of shard " + owner.shardId() + " did not respond");
		}
		else {
			refuse(Forwarder.BAD_GATEWAY, "the connection to the owner broke" + suffix);
		}
	}

	/** Tries another owner at once, and the same one after a delay. */
	private void tryLater(ShardOwner owner, String reason) {
		long now = System.nanoTime();
		if (this.bodyConsumed) {
			giveUp(reason);
			return;
		}
		Setback last = this.setback;
		long delay = (last != null && last.owner.equals(owner)) ? Math.min(2 * last.delay, MAX_DELAY.toNanos())
				: MIN_DELAY.toNanos();
		this.setback = new Setback(owner, reason, delay, now + delay);
		next();
	}

	/** Aborts the response. For an event stream, a move of its shard is a regular end. */
	private void breakOff(ShardOwner owner, Exception cause) {
		if (this.proxied.isEventStream() && this.forwarder.isMoving(this.target, owner)) {
			complete();
		}
		else if (this.over.compareAndSet(false, true)) {
			this.observation.answered(this.status);
			this.proxied.breakOff(cause);
		}
	}

	private void complete() {
		if (this.over.compareAndSet(false, true)) {
			this.observation.answered(this.status);
			this.proxied.complete();
		}
	}

	private void refuse(int status, String reason) {
		if (this.over.compareAndSet(false, true)) {
			this.observation.refused(status);
			this.proxied.refuse(status, reason);
		}
	}

	/**
	 * Attempt without a response.
	 *
	 * @param delay the nanoseconds before the same owner is tried again
	 * @param until the monotonic time at which that delay ends
	 */
	private record Setback(ShardOwner owner, String reason, long delay, long until) {

	}

}
