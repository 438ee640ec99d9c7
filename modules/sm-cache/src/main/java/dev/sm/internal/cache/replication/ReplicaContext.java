package dev.sm.internal.cache.replication;

import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.CacheListener.Event;
import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.ReplicaSettings;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * The settings and services of a pool that its {@link Redundancy} needs.
 *
 * @param scansOnlyOwnKeys whether all keys with the prefix are the pool's
 * @param settings the settings for writes and reads
 * @param timeout the timeout of an operation in nanoseconds
 * @param clock returns nanoseconds
 * @param recorder receives the result of a command
 */
public record ReplicaContext(String pool, byte[] prefix, boolean scansOnlyOwnKeys, ReplicaSettings settings,
		long timeout, Scheduler later, LongSupplier clock, BooleanSupplier closed, Recorder recorder,
		CacheListener listener) {

	public void event(Replica replica, Event event) {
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

		void done(PoolNode node, Operation operation, @Nullable Throwable failure, long started);

	}

}
