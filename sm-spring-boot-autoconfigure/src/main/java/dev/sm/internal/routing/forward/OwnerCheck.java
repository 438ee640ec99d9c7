package dev.sm.internal.routing.forward;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.key.UnclearKeyException;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;

import org.springframework.core.MethodParameter;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/**
 * Check of one request, just before its handler runs, that this instance serves the key
 * that the handler gets. That may differ from the key that the request was routed by.
 * Close it when the request ends. Thread-safe.
 */
public final class OwnerCheck implements AutoCloseable {

	/** Attribute of the request with its check. */
	public static final String ATTRIBUTE = OwnerCheck.class.getName();

	private final Queue<ServedShards.RequestPermit> permits = new ConcurrentLinkedQueue<>();

	private final Supplier<Forwarder> forwarder;

	private final String method;

	private final TargetResolver.@Nullable Target routed;

	private final @Nullable String read;

	private volatile @Nullable Shard shard;

	/** The shard that the method already has as an argument. */
	private volatile @Nullable Shard given;

	private volatile @Nullable KeyRoute route;

	/**
	 * Creates a check.
	 * @param routed the shard that the request was routed to, or {@code null}
	 * @param read the value of {@link ShardHeaders#READ}, or {@code null}
	 */
	public OwnerCheck(Supplier<Forwarder> forwarder, String method, TargetResolver.@Nullable Target routed,
			@Nullable String read) {
		this.forwarder = forwarder;
		this.method = method;
		this.routed = routed;
		this.read = read;
	}

	/**
	 * Checks the key in the request, unless only an annotated argument counts.
	 * @param match the route of the request, or {@code null} if it has none
	 */
	public void checkRequest(KeyRoutes.@Nullable Match match) {
		this.route = (match != null) ? match.route() : null;
		if (match == null || (!match.configured() && match.route().isArgument())) {
			return;
		}
		try {
			check(match.find());
		}
		catch (UnclearKeyException ex) {
			throw refuse(HttpStatus.BAD_REQUEST, String.valueOf(ex.getMessage()));
		}
	}

	/** Returns the route that the request was checked for, or {@code null}. */
	public @Nullable KeyRoute route() {
		return this.route;
	}

	/**
	 * Checks a key.
	 * @param found the key, or {@code null} if there is none
	 * @throws ShardNotHeldException if the shard was lost after the request arrived
	 * @throws RefusedException if the key is not for this instance
	 */
	public void check(KeyRoute.@Nullable Found found) {
		if (found == null) {
			return;
		}
		TargetResolver targets = this.forwarder.get().targets();
		ServedShards served = this.forwarder.get().served();
		TargetResolver.Target target = targets.target(found);
		String id = target.shardId();
		Shard given = this.given;
		if (given != null && !given.id().equals(id)) {
			throw refuse(HttpStatus.MISDIRECTED_REQUEST, "the request has keys of two shards; send the key once");
		}
		boolean routed = this.routed != null && this.routed.isSame(target);
		ServedShards.RequestPermit permit = routed ? null : served.enter(target.service(), id);
		if (permit != null) {
			this.permits.add(permit);
		}
		this.shard = (routed || permit != null) ? served.held(target.service(), id) : null;
		if (this.shard != null || targets.isStandby(target, this.method, this.read)) {
			return;
		}
		if (routed) {
			throw new ShardNotHeldException(target.service(), id, 0);
		}
		throw targets.isUnknown(target) ? refuse(HttpStatus.NOT_FOUND, TargetResolver.UNKNOWN)
				: refuse(HttpStatus.MISDIRECTED_REQUEST, "this instance does not serve shard " + id
						+ ", and found the key too late to forward the request; send the key once, as the method "
						+ "gets it, in the path, the query, a header or a cookie, and not in a form. "
						+ "A method that forwards to another with @ShardKey needs @ShardKey too");
	}

	/**
	 * Whether a failure means that a routed request has lost a shard. To ask for another
	 * shard that was never here is a mistake of the application.
	 */
	public static boolean isLoss(Throwable failure, TargetResolver.@Nullable Target routed) {
		return routed != null && failure instanceof ShardNotHeldException ex && (ex.getEpoch() != 0
				|| (ex.getService().equals(routed.service()) && ex.getShardId().equals(routed.shardId())));
	}

	/** Whether the state of the shard has left while the handler ran. */
	public boolean isLate() {
		Shard shard = this.shard;
		return shard != null && this.forwarder.get().served().isLate(shard);
	}

	/** Returns the argument for a parameter of type {@link Shard}, after the check. */
	public @Nullable Shard shard(MethodParameter parameter) {
		Shard shard = this.shard;
		if (shard == null && !parameter.isOptional()) {
			throw refuse(HttpStatus.BAD_REQUEST,
					"the method needs a shard, but no @ShardKey or route finds a key in the request");
		}
		this.given = shard;
		return shard;
	}

	private RefusedException refuse(HttpStatus status, String reason) {
		this.forwarder.get().countRefusal(this.method, status.value());
		return new RefusedException(status, reason);
	}

	@Override
	public void close() {
		this.permits.forEach(ServedShards.RequestPermit::close);
	}

	/** Refusal of a request whose handler has not run. */
	public static final class RefusedException extends ResponseStatusException {

		private static final long serialVersionUID = 1;

		private RefusedException(HttpStatus status, String reason) {
			super(status, reason);
		}

	}

}
