package dev.sm.internal.cache.replication;

import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.CacheListener.Event;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.ReplicaSettings;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * The settings and services of a pool that its {@link Redundancy} needs.
 */
public final class ReplicaContext {

	private final String pool;

	private final byte[] prefix;

	/** Whether all keys with the prefix are the pool's. */
	private final boolean scansOnlyOwnKeys;

	/** The settings for writes and reads. */
	private final ReplicaSettings settings;

	/** The timeout of an operation in nanoseconds. */
	private final long timeoutNanos;

	private final Scheduler later;

	/** Returns nanoseconds. */
	private final LongSupplier clock;

	private final BooleanSupplier closed;

	/** Receives the result of a command. */
	private final Recorder recorder;

	private final CacheListener listener;

	public ReplicaContext(String pool, byte[] prefix, boolean scansOnlyOwnKeys, ReplicaSettings settings,
			long timeoutNanos, Scheduler later, LongSupplier clock, BooleanSupplier closed, Recorder recorder,
			CacheListener listener) {
		this.pool = pool;
		this.prefix = prefix;
		this.scansOnlyOwnKeys = scansOnlyOwnKeys;
		this.settings = settings;
		this.timeoutNanos = timeoutNanos;
		this.later = later;
		this.clock = clock;
		this.closed = closed;
		this.recorder = recorder;
		this.listener = listener;
	}

	public String pool() {
		return this.pool;
	}

	byte[] prefix() {
		return this.prefix;
	}

	boolean scansOnlyOwnKeys() {
		return this.scansOnlyOwnKeys;
	}

	public ReplicaSettings settings() {
		return this.settings;
	}

	long timeoutNanos() {
		return this.timeoutNanos;
	}

	Scheduler later() {
		return this.later;
	}

	public LongSupplier clock() {
		return this.clock;
	}

	BooleanSupplier closed() {
		return this.closed;
	}

	Recorder recorder() {
		return this.recorder;
	}

	public void publishEvent(Replica replica, Event event) {
		this.listener.onEvent(this.pool, replica.node().id(), event);
	}

	/** Returns the hints of a node: a file if the pool has a directory for them. */
	public Hints hints(PoolNode node) {
		Path directory = this.settings.directory();
		return (directory != null) ? new MissedKeysFile(directory, this.pool, node.id()) : Hints.NONE;
	}

	/** Listener for the result of a command. */
	@FunctionalInterface
	public interface Recorder {

		void done(PoolNode node, PoolOperation operation, @Nullable Throwable failure, long startedAtNanos);

	}

}
