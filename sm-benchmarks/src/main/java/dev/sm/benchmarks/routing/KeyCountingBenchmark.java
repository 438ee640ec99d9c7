package dev.sm.benchmarks.routing;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.ownership.BusyTime;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.manager.ShardManager;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;

/**
 * Compares the cheapest local call, of an empty method without metrics or a user, with
 * the part of it that counts its key and measures its shard's load. That part cannot be
 * switched off, so it is repeated here on its own, with all its readings of the clock.
 */
final class KeyCountingBenchmark {

	private static final int WARM_UP = 4;

	private static final int ROUNDS = 5;

	private static final ExecutorService executor = Executors.newCachedThreadPool();

	private KeyCountingBenchmark() {
	}

	/** The argument is the milliseconds of a turn. */
	public static void main(String[] args) throws Exception {
		long turn = ((args.length > 0) ? Long.parseLong(args[0]) : 1000) * 1_000_000;
		ApplicationContext context = SpringApplication.run(Application.class, "--spring.application.name=calls",
				"--spring.main.web-application-type=none", "--spring.main.banner-mode=off",
				"--logging.level.root=error", "--sm.coordination.type=local", "--sm.peers.port=0");
		Echo echo = context.getBean(Echo.class);
		echo.echo("returns once a shard is held");
		Consumer<String> counting = counting(context);
		double worst = 0;
		System.out.printf("%8s %8s %9s %13s %7s (medians of %d rounds)%n", "keys", "threads", "call, ns",
				"counting, ns", "adds", ROUNDS);
		for (int threads : List.of(16, 1)) {
			for (int distinct : List.of(1, 100_000)) {
				List<String> keys = IntStream.range(0, distinct).mapToObj((i) -> "customer-" + i).toList();
				List<Double> calls = new ArrayList<>();
				List<Double> counts = new ArrayList<>();
				for (int round = 0; round < WARM_UP + ROUNDS; round++) {
					calls.add(nanosEach(echo::echo, keys, threads, turn));
					counts.add(nanosEach(counting, keys, threads, turn / 2));
				}
				double adds = 100 * median(counts) / (median(calls) - median(counts));
				System.out.printf("%8d %8d %9.0f %13.0f %5.1f %%%n", distinct, threads, median(calls), median(counts),
						adds);
				worst = Math.max(worst, adds);
			}
		}
		System.exit((worst <= 5) ? 0 : 1);
	}

	private static Consumer<String> counting(ApplicationContext context) {
		KeyTraffic traffic = context.getBean(KeyTraffic.class);
		BusyTime busy = ManagedShard.of(context.getBean(ShardManager.class).held().iterator().next()).busyTime();
		return (key) -> {
			long started = System.nanoTime();
			long sent = System.nanoTime();
			busy.end(busy.begin());
			traffic.recordCall(KeyTraffic.Id.of(new CurrentShard.Key("calls", key), false), "echo.echo",
					(sent - started) / 1e6, (System.nanoTime() - sent) / 1e6, true, false);
		};
	}

	/** Returns the elapsed time, divided by what all threads have done in it. */
	private static double nanosEach(Consumer<String> work, List<String> keys, int threads, long turn) throws Exception {
		long start = System.nanoTime();
		List<Callable<Integer>> loops = IntStream.range(0, threads).<Callable<Integer>>mapToObj((thread) -> () -> {
			int done = 0;
			do {
				work.accept(keys.get((thread * 6000 + done) % keys.size()));
			}
			while (++done % 64 != 0 || System.nanoTime() - start < turn);
			return done;
		}).toList();
		long total = 0;
		for (Future<Integer> loop : executor.invokeAll(loops)) {
			total += loop.get();
		}
		return (double) (System.nanoTime() - start) / total;
	}

	private static double median(List<Double> rounds) {
		return rounds.stream().skip(WARM_UP).sorted().toList().get(ROUNDS / 2);
	}

	static class Echo {

		String echo(@ShardKey String key) {
			return key;
		}

	}

	@ImportAutoConfiguration({ AopAutoConfiguration.class, SmAutoConfiguration.class, SmCallsAutoConfiguration.class })
	@Import(Echo.class)
	static class Application {

	}

}
