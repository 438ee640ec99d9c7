package dev.sm.internal.state.keyed;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.ownership.Tenure;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The entries of the shards that this instance has added, for all states in memory.
 * Thread-safe.
 */
public final class MemoryStates {

	private final Map<String, Added> shards = new ConcurrentHashMap<>();

	private final ThreadLocal<String> dropping = new ThreadLocal<>();

	private final Runnable use;

	private volatile boolean used;

	private volatile Consumer<Shard> lateUse = (shard) -> {
	};

	/**
	 * @param use called before the first state is declared; throws if states cannot work
	 */
	public MemoryStates(Runnable use) {
		this.use = use;
	}

	/** Sets who learns of the shards that were added before the first declaration. */
	public void whenUsedLate(Consumer<Shard> listener) {
		this.lateUse = listener;
	}

	synchronized void use() {
		if (!this.used) {
			this.use.run();
			this.used = true;
			this.shards.values().stream().filter(Added::open).map(Added::shard).forEach(this.lateUse);
		}
	}

	/** Whether the application has declared a state in memory so far. */
	public boolean isUsed() {
		return this.used;
	}

	/**
	 * Begins to add a shard. Until it is {@linkplain #open open}, only this thread may
	 * change it, because the changes are gone if the add fails.
	 */
	public void add(Shard shard, KeyedEntries entries) {
		this.shards.put(shard.id(), new Added(shard, entries, Thread.currentThread(), false));
	}

	/** Lets all threads change a shard, as soon as its add has counted. */
	public void open(Shard shard) {
		this.shards.computeIfPresent(shard.id(), (id, added) -> new Added(shard, added.entries(), added.adder(), true));
	}

	/** Returns the entries of this ownership of a shard, or {@code null}. */
	public @Nullable KeyedEntries entries(Shard shard) {
		Added added = this.shards.get(shard.id());
		return (added != null && added.shard().epoch() == shard.epoch()) ? added.entries() : null;
	}

	/**
	 * Runs a drop, whose thread may use the entries even if the session is lost. They
	 * then share the fate of the handler's state.
	 */
	public byte @Nullable [] drop(Shard shard, Callable<byte @Nullable []> drop) throws Exception {
		this.dropping.set(shard.id());
		try {
			return drop.call();
		}
		finally {
			this.dropping.remove();
		}
	}

	boolean isUsable(Added added) {
		return !added.entries().isClosed() && (added.shard().held() || added.shard().id().equals(this.dropping.get()));
	}

	/** Ends all reads and changes of a shard. */
	public void remove(Shard shard) {
		Added added = this.shards.remove(shard.id());
		if (added != null) {
			added.entries().close();
		}
	}

	@Nullable Added find(String shardId) {
		return this.shards.get(shardId);
	}

	/**
	 * Shard with its entries.
	 *
	 * @param adder the thread that adds the shard
	 * @param open whether the handler has returned
	 */
	record Added(Shard shard, KeyedEntries entries, Thread adder, boolean open) {

		private static final Duration ACCEPTANCE_TIMEOUT = Duration.ofSeconds(5);

		boolean isWritable() {
			return this.adder.equals(Thread.currentThread()) || (this.open && (Tenure.isAccepted(this.shard)
					|| Futures.await(Tenure.accepted(this.shard).toCompletableFuture(), ACCEPTANCE_TIMEOUT)));
		}

	}

}
