package dev.sm.internal.ownership.runtime;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Asks the handler for the load of each shard, one after the other, on a thread of the
 * executor. If a call is overdue when the next round should begin, it is interrupted, and
 * its shard is skipped until the call returns. Otherwise one hanging call would stop the
 * measurement of all shards. Rounds must be started on the event loop.
 */
final class LoadMeasurements {

	private final ShardCallback callback;

	private final Executor executor;

	private final LongSupplier clock;

	private final long timeoutNanos;

	private final BiConsumer<Shard, Throwable> failed;

	private final Consumer<Map<String, Double>> measured;

	/** The shards whose call has timed out, and has not returned yet. */
	private final Set<String> stuck = ConcurrentHashMap.newKeySet();

	/** The shards whose last call threw. Only the first failure in a row is reported. */
	private final Set<String> failing = ConcurrentHashMap.newKeySet();

	private @Nullable Run run;

	LoadMeasurements(ShardCallback callback, Executor executor, LongSupplier clock, long timeoutNanos,
			BiConsumer<Shard, Throwable> failed, Consumer<Map<String, Double>> measured) {
		this.callback = callback;
		this.executor = executor;
		this.clock = clock;
		this.timeoutNanos = timeoutNanos;
		this.failed = failed;
		this.measured = measured;
	}

	/** Starts a measurement, unless the last one is still in progress. */
	void measure(List<Shard> shards) {
		if (this.run != null && !this.run.endIfStuck()) {
			return;
		}
		Set<String> skipped = new HashSet<>(this.stuck);
		Run next = new Run(shards.stream().filter((shard) -> !skipped.contains(shard.id())).toList());
		this.run = next;
		try {
			this.executor.execute(next);
		}
		catch (RejectedExecutionException ex) {
			next.ended = true;
		}
	}

	/** Measurement of all shards, one after the other. */
	private final class Run implements Runnable {

		private final List<Shard> shards;

		private final Map<String, Double> results = new ConcurrentHashMap<>();

		private @Nullable Thread thread;

		private @Nullable Shard current;

		private long callStartedAtNanos;

		private volatile boolean ended;

		private Run(List<Shard> shards) {
			this.shards = shards;
		}

		@Override
		public void run() {
			for (Shard shard : this.shards) {
				if (!begin(shard)) {
					return;
				}
				measure(shard);
				if (!end(shard)) {
					return;
				}
			}
			this.ended = true;
			LoadMeasurements.this.measured.accept(new HashMap<>(this.results));
		}

		/**
		 * Ends this round with the results so far if its current call is overdue. Returns
		 * whether the round has ended, for this reason or any other.
		 */
		private synchronized boolean endIfStuck() {
			Shard shard = this.current;
			if (this.ended || shard == null || LoadMeasurements.this.clock.getAsLong()
					- this.callStartedAtNanos < LoadMeasurements.this.timeoutNanos) {
				return this.ended;
			}
			this.ended = true;
			LoadMeasurements.this.stuck.add(shard.id());
			if (this.thread != null) {
				this.thread.interrupt();
			}
			LoadMeasurements.this.measured.accept(new HashMap<>(this.results));
			return true;
		}

		private synchronized boolean begin(Shard shard) {
			this.thread = Thread.currentThread();
			this.current = shard;
			this.callStartedAtNanos = LoadMeasurements.this.clock.getAsLong();
			return !this.ended;
		}

		private synchronized boolean end(Shard shard) {
			this.thread = null;
			this.current = null;
			Thread.interrupted();
			LoadMeasurements.this.stuck.remove(shard.id());
			return !this.ended;
		}

		private void measure(Shard shard) {
			if (!ManagedShard.of(shard).isValid()) {
				return;
			}
			try {
				double load = LoadMeasurements.this.callback.load(shard);
				if (StatusDocument.Held.isLoad(load)) {
					this.results.put(shard.id(), load);
				}
				LoadMeasurements.this.failing.remove(shard.id());
			}
			catch (Throwable ex) {
				if (LoadMeasurements.this.failing.add(shard.id())) {
					LoadMeasurements.this.failed.accept(shard, ex);
				}
			}
		}

	}

}
