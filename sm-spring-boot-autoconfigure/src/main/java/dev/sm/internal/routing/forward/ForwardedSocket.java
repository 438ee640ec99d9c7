package dev.sm.internal.routing.forward;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.routing.ShardOwner;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * WebSocket request that is being forwarded to its owner. A thread waits for the
 * handshake, because servlet containers only upgrade on the thread of the request.
 */
public final class ForwardedSocket {

	private static final Logger logger = LoggerFactory.getLogger(ForwardedSocket.class);

	private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);

	private final Forwarder forwarder;

	private final ProxiedRequest proxied;

	private final TargetResolver.Target target;

	private volatile @Nullable SocketHandshake latest;

	private volatile boolean over;

	public ForwardedSocket(Forwarder forwarder, ProxiedRequest proxied, TargetResolver.Target target) {
		this.forwarder = forwarder;
		this.proxied = proxied;
		this.target = target;
	}

	/**
	 * Waits for the owner's response to the handshake.
	 * @return the handshake, or {@code null} if no owner responds
	 */
	public @Nullable SocketHandshake awaitHandshake() {
		ForwardObservation observation = this.forwarder.observe(this.proxied);
		SocketHandshake handshake = awaitInSlot();
		if (handshake != null) {
			observation.answered(handshake.status());
		}
		else {
			observation.refused(Forwarder.UNAVAILABLE);
		}
		return handshake;
	}

	private @Nullable SocketHandshake awaitInSlot() {
		try {
			if (!this.forwarder.targets().isExpected(this.target) || !this.forwarder.acquireHandshakeSlot()) {
				return null;
			}
			try {
				return await();
			}
			finally {
				this.forwarder.releaseHandshakeSlot();
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return null;
		}
	}

	/** Returns the reason for the client if no owner responds. */
	public String failureReason() {
		return "shard " + this.target.shardId() + " currently has no owner that responds";
	}

	private @Nullable SocketHandshake await() throws InterruptedException {
		long deadline = System.nanoTime() + this.forwarder.settings().ownerWait().toNanos();
		while (true) {
			long version = this.forwarder.changes().version();
			SocketHandshake completed = attempt();
			long left = deadline - System.nanoTime();
			if (completed != null || left <= 0 || this.over) {
				return completed;
			}
			this.forwarder.changes().awaitAfter(version, Math.min(left, RETRY_INTERVAL.toNanos()));
		}
	}

	private @Nullable SocketHandshake attempt() throws InterruptedException {
		ShardOwner owner = this.forwarder.owner(this.target);
		long token = this.forwarder.newToken();
		SocketHandshake handshake = (owner != null) ? this.forwarder.openWebSocket(this.proxied, owner, token) : null;
		if (owner == null || handshake == null) {
			return null;
		}
		this.latest = handshake;
		if (this.over) {
			handshake.close();
		}
		long end = System.nanoTime() + this.forwarder.settings().timeout().toNanos();
		try {
			while (System.nanoTime() < end && this.forwarder.targets()
				.presence()
				.apply(this.target.service(), owner.participantId()) != TargetResolver.Presence.GONE) {
				try {
					handshake.response().get(RETRY_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
					if (!isDeclined(handshake, token)) {
						return handshake;
					}
					break;
				}
				catch (TimeoutException ex) {
					// the owner may hang, and lose its session
				}
			}
		}
		catch (ExecutionException ex) {
			logger.debug("The owner of shard {} did not respond", this.target.shardId(), ex);
			return null;
		}
		handshake.close();
		return null;
	}

	private static boolean isDeclined(SocketHandshake handshake, long token) {
		Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
		handshake.headers(headers::put);
		return Long.toString(token).equals(headers.get(ForwardingInfo.NOT_HERE));
	}

	/** Called when the client has disconnected. */
	public void close() {
		this.over = true;
		SocketHandshake handshake = this.latest;
		if (handshake != null) {
			handshake.close();
		}
	}

}
