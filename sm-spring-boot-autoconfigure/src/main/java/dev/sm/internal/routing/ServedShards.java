package dev.sm.internal.routing;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

import dev.sm.internal.ownership.ShardCallInterceptor;
import dev.sm.internal.ownership.Tenure;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Registry of the shards for which this instance serves requests, from the end of the
 * handler's {@code add} to the start of its {@code drop}. Before the drop, requests in
 * flight get time to finish while the instance still holds the shard; new ones go to the
 * next owner. Thread-safe.
 */
public final class ServedShards implements ShardCallInterceptor {

	private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE", "QUERY");

	private final Map<Id, Served> served = new ConcurrentHashMap<>();

	private final List<Consumer<Shard>> leaving = new CopyOnWriteArrayList<>();

	private volatile Set<String> stateful = Set.of();

	private final RoutingChanges changes;

	private final LongSupplier clock;

	private final long drainTimeout;

	/**
	 * Creates an empty registry.
	 * @param changes notified when a shard is served or no longer served, and when its
	 * last request ends
	 * @param clock the monotonic time in nanoseconds
	 * @param drainTimeout how long a drop waits for requests in flight, in nanoseconds
	 */
	public ServedShards(RoutingChanges changes, LongSupplier clock, long drainTimeout) {
		this.changes = changes;
		this.clock = clock;
		this.drainTimeout = drainTimeout;
	}

	/**
	 * Adds a listener.
	 * @param listener called with each shard that no longer accepts requests, before
	 * requests in flight get time to finish
	 */
	public void whenLeaving(Consumer<Shard> listener) {
		this.leaving.add(listener);
	}

	/**
	 * Sets the services whose handlers hand over state. A request that outlasts the drop
	 * may change what the next owner never gets.
	 */
	public void stateful(Set<String> services) {
		this.stateful = Set.copyOf(services);
	}

	/** Whether a request with this method may be {@linkplain #isLate late}. */
	public boolean mayBeLate(String method) {
		return !this.stateful.isEmpty() && !SAFE_METHODS.contains(method);
	}

	/**
	 * Whether a request for a shard must not succeed any longer, because the state of the
	 * shard has left without its changes.
	 */
	public boolean isLate(Shard shard) {
		return this.stateful.contains(shard.service()) && held(shard.service(), shard.id()) != shard;
	}

	/** Lets the requests for a shard finish before it is dropped. */
	@Override
	public byte @Nullable [] intercept(Event event, Shard shard, Call call) throws Exception {
		if (event == Event.DROP) {
			try {
				dropping(shard);
			}
			catch (InterruptedException ex) {
				// only the wait ends: a handler that added a shard must also drop it
			}
			catch (RuntimeException ex) {
				call.proceed();
				throw ex;
			}
		}
		byte[] state = call.proceed();
		if (event == Event.ADD) {
			// an add that returns too late is repeated, which would undo requests
			Tenure.accepted(shard).thenRun(() -> added(shard));
		}
		return state;
	}

	/**
	 * Starts a request, if this instance serves the shard.
	 * @return the permit, to be closed when the request ends, or {@code null} if this
	 * instance does not serve the shard
	 */
	public @Nullable RequestPermit enter(String service, String shardId) {
		Served served = this.served.get(new Id(service, shardId));
		return (served != null && served.enter()) ? new RequestPermit(served, this.changes) : null;
	}

	/**
	 * Returns a shard for a request that has a permit, also while the shard leaves.
	 * @return the shard, or {@code null} if it is dropped or lost
	 */
	public @Nullable Shard held(String service, String shardId) {
		Served served = this.served.get(new Id(service, shardId));
		return (served != null && served.shard.held()) ? served.shard : null;
	}

	/** Whether a shard is served, and has not begun to leave. */
	public boolean isStaying(Shard shard) {
		Served served = this.served.get(Id.of(shard));
		return served != null && served.shard == shard && !served.leaving;
	}

	private void added(Shard shard) {
		this.served.put(Id.of(shard), new Served(shard));
		this.changes.changed();
	}

	private void dropping(Shard shard) throws InterruptedException {
		Served leaving = this.served.get(Id.of(shard));
		if (leaving != null) {
			try {
				drain(shard, leaving);
			}
			finally {
				this.served.remove(Id.of(shard), leaving);
			}
		}
	}

	private void drain(Shard shard, Served leaving) throws InterruptedException {
		leaving.leave();
		this.changes.changed();
		this.leaving.forEach((listener) -> listener.accept(leaving.shard));
		long deadline = this.clock.getAsLong() + this.drainTimeout;
		for (long version = this.changes.version(); leaving.hasRequestsInFlight(); version = this.changes.version()) {
			if (!shard.held() || !leaving.hasRequestsInFlight()
					|| !this.changes.awaitAfter(version, deadline - this.clock.getAsLong())) {
				return;
			}
		}
	}

	/** Identity of a shard: its service and its id. */
	private record Id(String service, String shardId) {

		static Id of(Shard shard) {
			return new Id(shard.service(), shard.id());
		}

	}

	/** Shard with the number of its requests in flight. */
	private static final class Served {

		private final Shard shard;

		private int inFlight;

		private volatile boolean leaving;

		private Served(Shard shard) {
			this.shard = shard;
		}

		private synchronized boolean enter() {
			if (this.leaving || !this.shard.held()) {
				return false;
			}
			this.inFlight++;
			return true;
		}

		private synchronized void leave() {
			this.leaving = true;
		}

		private synchronized boolean hasRequestsInFlight() {
			return this.inFlight > 0;
		}

		private synchronized boolean exit() {
			this.inFlight--;
			return this.leaving && this.inFlight == 0;
		}

	}

	/**
	 * Permit of one request, which delays the drop of its shard until it is closed.
	 * Thread-safe.
	 */
	public static final class RequestPermit implements AutoCloseable {

		private final Served served;

		private final RoutingChanges changes;

		private boolean closed;

		private RequestPermit(Served served, RoutingChanges changes) {
			this.served = served;
			this.changes = changes;
		}

		public Shard shard() {
			return this.served.shard;
		}

		@Override
		public synchronized void close() {
			if (!this.closed) {
				this.closed = true;
				if (this.served.exit()) {
					this.changes.changed();
				}
			}
		}

	}

}
