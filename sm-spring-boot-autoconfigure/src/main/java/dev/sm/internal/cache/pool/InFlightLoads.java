package dev.sm.internal.cache.pool;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.LoadSettings;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.QueryTimeoutException;

/**
 * Registry of the loads in progress in this instance: one per key, which all callers
 * share. A load that times out fails for all its callers, and the next caller starts
 * another one.
 */
public final class InFlightLoads {

	private final ConcurrentHashMap<Key, Load> loads = new ConcurrentHashMap<>();

	private final String pool;

	private final LoadSettings settings;

	private final PoolTimer deadlines;

	public InFlightLoads(String pool, LoadSettings settings, PoolTimer deadlines) {
		this.pool = pool;
		this.settings = settings;
		this.deadlines = deadlines;
	}

	/**
	 * Starts a load, or joins the one in progress. The load waits for other instances a
	 * little longer than the deadline, so that it can take over from one that died.
	 * @param owner the thread that will run the loader, or {@code null} if it is unknown
	 */
	public Ticket begin(Key key, @Nullable Thread owner) {
		long now = this.deadlines.clock().getAsLong();
		long timeout = this.settings.deadline().toNanos() / 10 * 11;
		Load mine = new Load(this, key, now + timeout, owner);
		Load other = this.loads.putIfAbsent(key, mine);
		while (other != null && other.deadline() - now <= 0) {
			other.expire();
			other = this.loads.putIfAbsent(key, mine);
		}
		if (other != null) {
			return new Ticket(other, false);
		}
		this.deadlines.add(mine);
		return new Ticket(mine, true);
	}

	void remove(Key key, Load load) {
		this.loads.remove(key, load);
	}

	public LoadSettings settings() {
		return this.settings;
	}

	/** Returns a unique id for a load. */
	public String token() {
		return this.deadlines.unique();
	}

	/** Returns a uniform random number, above 0 and at most 1. */
	public double random() {
		return this.deadlines.random();
	}

	/** Waits for a load that is already in progress. */
	public byte @Nullable [] await(Load load, Key key) {
		while (true) {
			long left = load.deadline() - this.deadlines.clock().getAsLong();
			if (left <= 0) {
				load.expire();
			}
			try {
				return await(load, key, Math.max(0, left));
			}
			catch (TimeoutException ex) {
				// its deadline may have been extended
			}
		}
	}

	private byte @Nullable [] await(Load load, Key key, long nanos) throws TimeoutException {
		try {
			return load.get(nanos, TimeUnit.NANOSECONDS);
		}
		catch (ExecutionException ex) {
			throw (Futures.unwrap(ex) instanceof RuntimeException failure) ? failure : new IllegalStateException(ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new DataAccessResourceFailureException("the wait for the load of key '"
					+ KeyText.abbreviate(key.key()) + "' in pool '" + this.pool + "' was interrupted");
		}
	}

	public QueryTimeoutException tooSlow(Key key) {
		return new QueryTimeoutException("the load of key '" + KeyText.abbreviate(key.key()) + "' in pool '" + this.pool
				+ "' timed out after " + this.settings.deadline().toMillis() + "ms");
	}

	/**
	 * Ticket of a caller of a load.
	 *
	 * @param isLeader whether the caller runs the load; otherwise it waits for the value
	 */
	public record Ticket(Load load, boolean isLeader) {

	}

	/**
	 * Key of a load in progress.
	 *
	 * @param fence the ownership, or {@code null}
	 * @param again whether an existing value is reloaded
	 */
	public record Key(String key, @Nullable Fence fence, boolean again) {

	}

}
