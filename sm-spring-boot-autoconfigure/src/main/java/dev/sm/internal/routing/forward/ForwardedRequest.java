package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

import dev.sm.routing.ShardOwner;
import org.apache.hc.core5.http.EntityDetails;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.ParseException;
import org.apache.hc.core5.http.nio.DataStreamChannel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Request that is being forwarded to its owner, across all attempts. No thread waits for
 * it.
 */
final class ForwardedRequest {

	private static final Logger logger = LoggerFactory.getLogger(ForwardedRequest.class);

	private static final Set<String> IDEMPOTENT = Set.of("GET", "HEAD", "PUT", "DELETE", "OPTIONS", "TRACE");

	private static final int BAD_REQUEST = 400;

	private static final int BAD_GATEWAY = 502;

	private static final int GATEWAY_TIMEOUT = 504;

	/** The delay before an owner that did not respond is tried again. */
	private static final Duration RECONNECT_DELAY = Duration.ofMillis(500);

	private final Forwarder forwarder;

	private final ProxiedRequest proxied;

	private final TargetResolver.Target target;

	private final byte @Nullable [] body;

	private final long deadline;

	private final Map<String, String> added;

	private volatile @Nullable ShardOwner failed;

	private volatile boolean reconnected;

	private volatile boolean repeated;

	private volatile boolean bodyConsumed;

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
		this.deadline = System.nanoTime() + forwarder.settings().ownerWait().toNanos();
		String name = target.route().idempotencyKey();
		this.added = name.isEmpty() ? Map.of() : Map.of(name, UUID.randomUUID().toString());
	}

	boolean isIdempotent() {
		return IDEMPOTENT.contains(this.proxied.method());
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

	/** Returns the headers of all attempts, unless the client has sent them. */
	Map<String, String> added() {
		return this.added;
	}

	/** Sends the request to its owner, or waits until there is one. */
	void next() {
		try {
			long version = this.forwarder.changes().version();
			ForwardingDecision decision = this.forwarder.decide(this.proxied, this.target, this.failed);
			ShardOwner owner = decision.target();
			if (owner == null || !this.forwarder.send(this, owner)) {
				await(version, decision);
			}
		}
		catch (RuntimeException ex) {
			logger.warn("Could not forward a request for shard {}", this.target.shardId(), ex);
			this.proxied.refuse(BAD_GATEWAY, "the request could not be forwarded");
		}
	}

	/**
	 * Waits for a change. An owner that did not respond may still be alive, so it is
	 * tried again at intervals, whether or not something has changed.
	 */
	private void await(long version, ForwardingDecision decision) {
		long left = this.deadline - System.nanoTime();
		if (left <= 0) {
			this.proxied.refuse(decision.refusal(), decision.reason());
			return;
		}
		long pause = (this.failed != null) ? Math.min(left, RECONNECT_DELAY.toNanos()) : left;
		this.forwarder.afterChange(version, pause, (change) -> {
			if (!change) {
				this.failed = null;
			}
			next();
		});
	}

	/** Called when the owner has accepted the request; its body is sent now. */
	RequestBody body(DataStreamChannel channel, Consumer<Throwable> broken) throws IOException {
		Arrival arrival = this.proxied.arrival();
		if (arrival != null) {
			arrival.accept();
		}
		if (this.body != null) {
			return new RequestBody(this.body, channel, broken);
		}
		this.bodyConsumed = true;
		return new RequestBody(this.proxied.body(), channel, broken);
	}

	/** Called when the owner's response starts. */
	ProxiedRequest.@Nullable Sink startResponse(Exchange exchange, HttpResponse ownerResponse,
			@Nullable EntityDetails entity) throws IOException {
		return this.proxied.startResponse(ownerResponse, entity != null, exchange);
	}

	/** Called when the client has received the whole response. */
	void ended(Exchange exchange) {
		this.forwarder.ended(exchange, "answered");
		this.proxied.complete();
	}

	/** Called when the client has disconnected. */
	void clientLeft(Exchange exchange) {
		this.forwarder.ended(exchange, "answered");
		this.proxied.complete();
	}

	/** Called when an attempt has failed. */
	void failed(Exchange exchange, Exception cause) {
		ShardOwner owner = this.forwarder.ended(exchange, exchange.isAccepted() ? "lost" : "not_sent");
		if (this.proxied.isCommitted()) {
			breakOff(cause);
			return;
		}
		this.proxied.reset();
		if (cause instanceof Exchange.BrokenRequestException) {
			logger.debug("The body of a request was interrupted", cause);
			this.proxied.refuse(BAD_REQUEST, "the body of the request was interrupted");
			return;
		}
		logger.debug("The owner of shard {} did not respond", this.target.shardId(), cause);
		if (owner != null && owner.address() != null) {
			TlsMistakes.log(owner.address(), cause);
		}
		boolean idempotent = isIdempotent() || !this.target.route().idempotencyKey().isEmpty();
		if (cause instanceof HttpException || cause instanceof ParseException) {
			this.proxied.refuse(BAD_GATEWAY, (cause instanceof TlsMistakes.ExpectsTlsException)
					? String.valueOf(cause.getMessage()) : "the owner's response is not valid HTTP");
		}
		else if (!exchange.isAccepted()) {
			// a pooled connection may just have been closed
			boolean stale = exchange.isConnected() && !this.reconnected;
			this.reconnected |= stale;
			this.failed = stale ? null : owner;
			next();
		}
		else if (cause instanceof TimeoutException) {
			this.proxied.refuse(GATEWAY_TIMEOUT,
					"the owner did not respond within " + this.forwarder.settings().timeout().toMillis() + " ms");
		}
		else if (idempotent && !this.bodyConsumed && !this.repeated) {
			this.repeated = true;
			next();
		}
		else {
			this.proxied.refuse(BAD_GATEWAY,
					"the connection to the owner broke" + (idempotent ? "" : "; the request may have been executed"));
		}
	}

	/** Aborts the response. Clients of an event stream reconnect when it ends. */
	private void breakOff(Exception cause) {
		if (isEventStream()) {
			this.proxied.complete();
		}
		else {
			this.proxied.breakOff(cause);
		}
	}

	boolean isEventStream() {
		return this.proxied.isEventStream();
	}

}
