package dev.sm.internal.storage.memory;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;

/**
 * Factory of memory nodes. {@code memory:NAME} is one node for all clients that open it
 * by this name, for as long as one of them has it open. {@code memory:} is a private
 * node.
 * <p>
 * A node holds at most {@code max-entries} entries (query parameter, 1,000,000 by
 * default) of any size. Beyond that, entries that were not read recently are evicted.
 * Fences are not entries and are never evicted.
 */
public final class MemoryNodeFactory implements NodeFactory {

	private static final Map<String, SharedStore> sharedStores = new ConcurrentHashMap<>();

	private final LongSupplier clock;

	/** Creates a factory whose nodes use the JVM's monotonic clock. */
	public MemoryNodeFactory() {
		this(() -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
	}

	/**
	 * Creates a factory whose nodes use the given clock.
	 * @param clock returns milliseconds since any fixed time, and never goes back
	 */
	public MemoryNodeFactory(LongSupplier clock) {
		this.clock = clock;
	}

	@Override
	public Set<String> schemes() {
		return Set.of("memory");
	}

	@Override
	public NodeStorage create(NodeConfig config) {
		MemoryUrl url = MemoryUrl.of(config);
		if (url.name().isEmpty()) {
			return new MemoryNode(config.id(), new MemoryStore(url.maxEntries(), this.clock), () -> {
			});
		}
		SharedStore shared = sharedStores.compute(url.name(), (name, open) -> {
			if (open == null) {
				return new SharedStore(new MemoryStore(url.maxEntries(), this.clock), 1);
			}
			if (open.store().maxEntries() != url.maxEntries()) {
				throw new InvalidNodeException(config.id(), "'max-entries' of 'memory:" + name + "' must be "
						+ open.store().maxEntries() + ", as it is open already (was " + url.maxEntries() + ")", null);
			}
			return new SharedStore(open.store(), open.users() + 1);
		});
		return new MemoryNode(config.id(), shared.store(), () -> release(url.name()));
	}

	private static void release(String name) {
		sharedStores.computeIfPresent(name,
				(ignored, open) -> (open.users() > 1) ? new SharedStore(open.store(), open.users() - 1) : null);
	}

	/** Store with the number of its open nodes. */
	private record SharedStore(MemoryStore store, int users) {
	}

}
