package dev.sm.benchmarks.cache;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;

import com.sun.management.ThreadMXBean;

/**
 * One turn of a contender.
 *
 * @param rate operations per second
 * @param p50 the median latency in microseconds
 * @param p99 the latency in microseconds that 99 of 100 had at most
 * @param bytes allocated for an operation, by all threads of this process
 */
record Turn(double rate, double p50, double p99, double bytes) {

	static final int IN_FLIGHT = 256;

	static final int MANY = 100;

	private static final int SAMPLED = 16;

	private static final int MOST = 1 << 19;

	private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

	static Turn one(Contender contender, List<String> keys, long nanos) {
		return waiting(nanos, new Phaser(1), reading(contender, keys, 0));
	}

	private static IntConsumer reading(Contender contender, List<String> keys, int first) {
		return (i) -> {
			if (contender.get(keys.get((first + i) % keys.size())) == null) {
				throw new IllegalStateException(contender.name() + " misses a key");
			}
		};
	}

	static Turn many(Contender contender, List<String> keys, long nanos) {
		List<List<String>> batches = new ArrayList<>();
		for (int i = 0; i < keys.size(); i += MANY) {
			batches.add(keys.subList(i, i + MANY));
		}
		return waiting(nanos, new Phaser(1), (i) -> {
			if (contender.count(contender.getMany(batches.get(i % batches.size()))) != MANY) {
				throw new IllegalStateException(contender.name() + " misses a key");
			}
		});
	}

	private static Turn waiting(long nanos, Phaser start, IntConsumer operation) {
		long[] took = new long[MOST];
		long allocated = allocated();
		// The rates of threads add up only if they read at the same time.
		start.arriveAndAwaitAdvance();
		long started = System.nanoTime();
		long now = started;
		int operations = 0;
		while (now - started < nanos && operations < MOST) {
			operation.accept(operations);
			long ended = System.nanoTime();
			took[operations++] = ended - now;
			now = ended;
		}
		return of(operations, now - started, Arrays.copyOf(took, operations), allocated() - allocated);
	}

	/**
	 * Many threads read concurrently, each one value after the other. What they allocate
	 * is not measured.
	 */
	static Turn threads(Contender contender, List<String> keys, long nanos, int count) {
		return threads(nanos, count, (thread) -> reading(contender, keys, thread * keys.size() / count));
	}

	/**
	 * @param operations returns the operation of a thread, which is given a running
	 * number
	 */
	static Turn threads(long nanos, int count, IntFunction<IntConsumer> operations) {
		Phaser start = new Phaser(count);
		ExecutorService threads = Executors.newFixedThreadPool(count);
		try {
			List<Future<Turn>> turns = new ArrayList<>();
			for (int i = 0; i < count; i++) {
				IntConsumer operation = operations.apply(i);
				turns.add(threads.submit(() -> waiting(nanos, start, operation)));
			}
			double rate = 0;
			double p50 = 0;
			double p99 = 0;
			for (Future<Turn> turn : turns) {
				rate += turn.get().rate();
				p50 += turn.get().p50() / count;
				p99 = Math.max(p99, turn.get().p99());
			}
			// A thread that ends during the next turn would falsify its allocations.
			threads.shutdown();
			threads.awaitTermination(10, TimeUnit.SECONDS);
			return new Turn(rate, p50, p99, Double.NaN);
		}
		catch (InterruptedException | ExecutionException ex) {
			throw new IllegalStateException(ex);
		}
		finally {
			threads.shutdown();
		}
	}

	static Turn later(Contender contender, List<String> keys, long nanos) {
		Semaphore places = new Semaphore(IN_FLIGHT);
		long[] took = new long[MOST / SAMPLED + 1];
		long allocated = allocated();
		long started = System.nanoTime();
		int operations = 0;
		int samples = 0;
		while ((operations % SAMPLED != 0 || System.nanoTime() - started < nanos) && samples < took.length - 1) {
			places.acquireUninterruptibly();
			if (operations % SAMPLED == 0) {
				long sent = System.nanoTime();
				int sample = samples++;
				contender.getLater(keys.get(operations % keys.size())).whenComplete((value, failure) -> {
					took[sample] = System.nanoTime() - sent;
					places.release();
				});
			}
			else {
				contender.getLater(keys.get(operations % keys.size()))
					.whenComplete((value, failure) -> places.release());
			}
			operations++;
		}
		places.acquireUninterruptibly(IN_FLIGHT);
		long ended = System.nanoTime();
		return of(operations, ended - started, Arrays.copyOf(took, samples), allocated() - allocated);
	}

	private static Turn of(int operations, long nanos, long[] took, long allocated) {
		Arrays.sort(took);
		return new Turn(operations * 1e9 / nanos, at(took, 0.5), at(took, 0.99), (double) allocated / operations);
	}

	private static double at(long[] sorted, double quantile) {
		return sorted[(int) Math.ceil(sorted.length * quantile) - 1] / 1e3;
	}

	/** Threads that end meanwhile are not counted; none should. */
	private static long allocated() {
		long sum = 0;
		for (long bytes : THREADS.getThreadAllocatedBytes(THREADS.getAllThreadIds())) {
			sum += Math.max(0, bytes);
		}
		return sum;
	}

}
