package dev.sm.internal.state;

import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;

import dev.sm.continuum.Continuum;
import dev.sm.internal.concurrent.DaemonThreads;
import dev.sm.internal.ownership.CountedShard;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Source of the first states after the number of fixed shards has changed. An instance
 * reads all former states once, and splits them by key. Their copies stay where they are
 * until all new shards are held. Thread-safe.
 */
public final class FormerStates {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	private static final int PARALLEL_READS = 8;

	/** The interval of checks whether the parts are still needed. */
	private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

	private final ShardStates states;

	private final StateSearch search;

	/** By service, generation and number of shards. */
	private final Map<List<?>, Split> splits = new HashMap<>();

	private volatile Splitter splitter = (state, targets) -> {
	};

	FormerStates(ShardStates states, StateSearch search) {
		this.states = states;
		this.search = search;
	}

	public void splitWith(Splitter splitter) {
		this.splitter = splitter;
	}

	/**
	 * Gives a shard of which no state was found its part of the former states, if there
	 * are any. An interrupted call does not stop the work, so that the next add finds it
	 * done.
	 */
	StateSearch.Result inherit(Shard shard, StateSearch.Result found) throws IOException, InterruptedException {
		if (!StateCopy.INITIAL.equals(found.copy()) || !(shard instanceof CountedShard counted)
				|| counted.count() == 0) {
			return found;
		}
		int formerCount = (counted.formerCount() > 0) ? counted.formerCount()
				: this.states.repository().formerCount(counted);
		return (formerCount > 0) ? split(counted, formerCount).part(counted, found) : found;
	}

	private synchronized Split split(CountedShard shard, int formerCount) {
		List<?> key = List.of(shard.service(), shard.generation(), shard.count());
		Split split = this.splits.get(key);
		if (split == null) {
			split = new Split(key, shard, formerCount);
			this.splits.put(key, split);
			DaemonThreads.create("sm-states-split", split).start();
		}
		return split;
	}

	private synchronized void forget(List<?> key) {
		this.splits.remove(key);
	}

	/** Function that appends each entry of a state to the stream for its key. */
	@FunctionalInterface
	public interface Splitter {

		void split(StateBuffer state, Function<String, OutputStream> targets) throws IOException;

	}

	/** The former states of one service, split for its new shards. */
	private final class Split implements Runnable {

		private final List<?> key;

		/** The first shard that needed its part. */
		private final CountedShard cause;

		private final int formerCount;

		private final CompletableFuture<Boolean> done = new CompletableFuture<>();

		private final Map<String, StateBuffer> parts = new HashMap<>();

		/** Why the states of former shards are incomplete. */
		private final Map<Integer, String> losses = new TreeMap<>();

		private long newestEpoch;

		private boolean deleted;

		private volatile Instant lastUse = Instant.now();

		private Split(List<?> key, CountedShard cause, int formerCount) {
			this.key = key;
			this.cause = cause;
			this.formerCount = formerCount;
		}

		@Override
		public void run() {
			try {
				readAll();
				this.lastUse = Instant.now();
				this.done.complete(true);
				do {
					Thread.sleep(CHECK_INTERVAL.toMillis());
				}
				while (isNeeded());
				eraseStored();
			}
			catch (Throwable ex) {
				logger.debug("The former states of service '{}' were not read or deleted", this.cause.service(), ex);
				this.done.completeExceptionally(
						(ex instanceof ExecutionException) ? Objects.requireNonNull(ex.getCause()) : ex);
			}
			finally {
				forget(this.key);
				delete();
			}
		}

		private void readAll() throws IOException, InterruptedException, ExecutionException {
			Continuum mapping = CountedShard.mapping(this.cause.count());
			ExecutorService readers = Executors.newFixedThreadPool(PARALLEL_READS,
					DaemonThreads.named("sm-states-split"));
			try {
				List<Future<Boolean>> reads = new ArrayList<>();
				for (int i = 0; i < this.formerCount; i++) {
					int id = i;
					reads.add(readers.submit(() -> {
						read(id, mapping);
						return true;
					}));
				}
				for (Future<Boolean> read : reads) {
					read.get();
				}
			}
			finally {
				readers.shutdownNow();
			}
			synchronized (this) {
				for (StateBuffer part : this.parts.values()) {
					StateParts.afterSnapshot(part).finish();
				}
			}
		}

		private void read(int id, Continuum mapping) throws IOException, InterruptedException {
			StateSearch.Result found = FormerStates.this.search.find(former(id), null);
			try {
				add(id, found, mapping);
			}
			finally {
				found.copy().delete();
			}
		}

		private synchronized void add(int id, StateSearch.Result found, Continuum mapping) throws IOException {
			this.newestEpoch = Math.max(this.newestEpoch, found.copy().epoch());
			if (found.loss() != null) {
				this.losses.put(id, "whose last owner did not hand its state over");
			}
			StateBuffer state = found.copy().state();
			if (state != null && !this.deleted) {
				if (StateParts.of(state).hasHandler()) {
					this.losses.put(id, "whose handler's state cannot be split by key");
				}
				FormerStates.this.splitter.split(state,
						(key) -> this.parts.computeIfAbsent(mapping.nodeFor(key), (any) -> new StateBuffer()));
			}
		}

		private Shard former(int id) {
			// only the state store knows of a change that the coordination store does not
			int generation = (this.cause.formerCount() > 0) ? this.cause.generation() - 1 : -1;
			return new OtherShard(this.cause.service(), Integer.toString(id), this.cause.epoch(), this.formerCount,
					generation, true);
		}

		private StateSearch.Result part(CountedShard shard, StateSearch.Result found)
				throws IOException, InterruptedException {
			this.lastUse = Instant.now();
			try {
				this.done.get();
			}
			catch (ExecutionException ex) {
				throw new IOException(
						"the states of the former " + this.formerCount + " shards cannot be read: " + ex.getCause(),
						ex.getCause());
			}
			synchronized (this) {
				if (this.deleted) {
					throw new IOException("the states of the former shards must be read again");
				}
				StateBuffer part = this.parts.get(shard.id());
				StateBuffer copy = (part != null) ? new StateBuffer() : null;
				if (part != null && copy != null) {
					part.open(0).transferTo(copy);
				}
				String loss = (found.loss() == null) ? loss(Integer.parseInt(shard.id())) : (copy != null)
						? found.loss().replace(StateSearch.EMPTY_START, StateSearch.EARLIER_START) : found.loss();
				// a failed add must not pass on an incomplete part as a complete one
				StateCopy.Version version = new StateCopy.Version(this.newestEpoch, loss == null);
				return new StateSearch.Result(new StateCopy(version, copy), found.last(), null, loss);
			}
		}

		/** Keys stay with their id, unless they go to a new shard or leave a gone one. */
		private @Nullable String loss(int id) {
			for (Map.Entry<Integer, String> loss : this.losses.entrySet()) {
				if (loss.getKey() == id || id >= this.formerCount || loss.getKey() >= this.cause.count()) {
					return "the number of shards has changed, and it has keys of the former shard '" + loss.getKey()
							+ "', " + loss.getValue();
				}
			}
			return null;
		}

		private boolean isNeeded() throws InterruptedException, ExecutionException {
			if (FormerStates.this.states.isStopped()) {
				throw new InterruptedException("this instance has stopped");
			}
			return this.lastUse.plus(CHECK_INTERVAL).isAfter(Instant.now()) || (this.cause.formerCount() > 0
					&& !FormerStates.this.states.owners().isOutdated(former(0)).toCompletableFuture().get());
		}

		/** Deletes the former states in the state store, if it has all new ones. */
		private void eraseStored() throws IOException {
			StateRepository repository = FormerStates.this.states.repository();
			if (!repository.hasStore() || hasLosses()) {
				return;
			}
			for (int id = 0; id < this.cause.count(); id++) {
				if (!repository.has(new OtherShard(this.cause.service(), Integer.toString(id), this.cause.epoch(),
						this.cause.count(), this.cause.generation(), false))) {
					return;
				}
			}
			for (int id = 0; id < this.formerCount; id++) {
				repository.erase(former(id));
			}
		}

		private synchronized boolean hasLosses() {
			return !this.losses.isEmpty();
		}

		private synchronized void delete() {
			this.deleted = true;
			this.parts.values().forEach(StateBuffer::delete);
		}

	}

}
