package dev.sm.benchmarks.routing;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * One way to servers, and what requests took on it.
 */
final class Way {

	private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(Integer.getInteger("seconds", 4));

	private static final int MOST = 2_000_000;

	private final String name;

	private final int threads;

	private final Callable<Client> clients;

	/** Throughput, p50 and p99 of each round. */
	private final List<double[]> rounds = new ArrayList<>();

	/**
	 * Creates a way.
	 * @param name what it is called
	 * @param threads how many threads send requests, each one after the other
	 * @param clients creates the client of a thread
	 */
	Way(String name, int threads, Callable<Client> clients) {
		this.name = name;
		this.threads = threads;
		this.clients = clients;
	}

	/** All threads for a while. */
	void round(boolean counts) throws Exception {
		ExecutorService executor = Executors.newFixedThreadPool(this.threads);
		long end = System.nanoTime() + ROUND_NANOS;
		List<Future<Latencies>> running = new ArrayList<>();
		for (int thread = 0; thread < this.threads; thread++) {
			int first = thread * 1000;
			running.add(executor.submit(() -> requests(first, end)));
		}
		Latencies all = new Latencies(MOST);
		for (Future<Latencies> thread : running) {
			all.addAll(thread.get());
		}
		executor.shutdown();
		if (counts) {
			this.rounds.add(new double[] { all.size() / (ROUND_NANOS / 1e9), all.millis(50), all.millis(99) });
		}
	}

	private Latencies requests(int first, long end) throws Exception {
		Latencies latencies = new Latencies(MOST / this.threads);
		try (Client client = this.clients.call()) {
			for (long start = System.nanoTime(); start < end; start = System.nanoTime()) {
				client.send(first + latencies.size() % 1000);
				latencies.add(System.nanoTime() - start);
			}
		}
		return latencies;
	}

	/** The median of a figure over all rounds. */
	double median(int figure) {
		return this.rounds.stream().mapToDouble((round) -> round[figure]).sorted().toArray()[this.rounds.size() / 2];
	}

	void print() {
		System.out.printf("%-8s %6.0f requests/s, p50 %.2f ms, p99 %.2f ms%n", this.name, median(0), median(1),
				median(2));
	}

	/** Sends requests of one thread, and waits for the answer of each. */
	@FunctionalInterface
	interface Client extends AutoCloseable {

		void send(int number) throws IOException;

		@Override
		default void close() throws IOException {
		}

	}

}
