package dev.sm.internal.routing.forward;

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

	private static final long RECONNECT = TimeUnit.MILLISECONDS.toNanos(500);

	private final Forwarder forwarder;

	private final ProxiedRequest inbound;

	private final TargetResolver.Target target;

	private volatile @Nullable SocketHandshake latest;

	private volatile boolean over;

	public ForwardedSocket(Forwarder forwarder, ProxiedRequest inbound, TargetResolver.Target target) {
		this.forwarder = forwarder;
		this.inbound = inbound;
		this.target = target;
	}

	/**
	 * Waits for the owner's response to the handshake.
	 * @return the handshake, or {@code null} if no owner responds
	 */
	public @Nullable SocketHandshake answer() {
		try {
			if (!this.forwarder.services().isExpected(this.target) || !this.forwarder.mayWait()) {
				return null;
			}
			try {
				return await();
			}
			finally {
				this.forwarder.waited();
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return null;
		}
	}

	/** Returns the reason for the client if no owner responds. */
	public String unanswered() {
		return "shard " + this.target.shardId() + " currently has no owner that responds";
	}

	private @Nullable SocketHandshake await() throws InterruptedException {
		long deadline = System.nanoTime() + this.forwarder.settings().ownerWait().toNanos();
		while (true) {
			long version = this.forwarder.changes().version();
			SocketHandshake answered = attempt();
			long left = deadline - System.nanoTime();
			if (answered != null || left <= 0) {
				return answered;
			}
			this.forwarder.changes().awaitAfter(version, Math.min(left, RECONNECT));
		}
	}

	private @Nullable SocketHandshake attempt() throws InterruptedException {
		ShardOwner owner = this.forwarder.step(this.inbound, this.target, null).target();
		SocketHandshake handshake = (owner != null) ? this.forwarder.shake(this.inbound, owner) : null;
		if (owner == null || handshake == null) {
			return null;
		}
		this.latest = handshake;
		if (this.over) {
			handshake.close();
		}
		long end = System.nanoTime() + this.forwarder.settings().timeout().toNanos();
		try {
			while (System.nanoTime() < end && this.forwarder.services()
				.presence()
				.apply(this.target.service(), owner.participantId()) != TargetResolver.Presence.GONE) {
				try {
					return handshake.answered().get(RECONNECT, TimeUnit.NANOSECONDS);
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

	/** Called when the client has disconnected. */
	public void close() {
		this.over = true;
		SocketHandshake handshake = this.latest;
		if (handshake != null) {
			handshake.close();
		}
	}

}
