package dev.sm.internal.job;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeSet;

import dev.sm.handler.ShardHandler;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import dev.sm.testkit.VirtualClock;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Methods that are due every minute, on shards that are handed off and lose their owners
 * just when they are.
 */
@SmTest(value = CronRunsTests.Reports.class, participants = 3, shards = CronRunsTests.SHARDS)
class CronRunsTests {

	static final int SHARDS = 48;

	private static final Duration MINUTE = Duration.ofMinutes(1);

	private static final List<String> IDS = List.of("p1", "p2", "p3");

	/** How often a method ran, by method, shard and minute. */
	private static final Map<String, Integer> RUNS = new HashMap<>();

	private final Random random = new Random(3);

	/** Minutes that began while a crashed owner had no successor. */
	private final TreeSet<Long> crashes = new TreeSet<>();

	private long owners;

	@Test
	@Tag("full")
	void everyRunIsAccountedFor(SimulatedCluster cluster) {
		run(cluster, 300);
	}

	private void run(SimulatedCluster cluster, int handoffs) {
		RUNS.clear();
		cluster.advance(untilNextMinute(cluster).plusSeconds(30));
		long first = minute(cluster) + 1;
		while (this.owners < handoffs) {
			Duration before = untilNextMinute(cluster).minusMillis(this.random.nextInt(8000));
			cluster.advance(before);
			if (this.random.nextInt(3) == 0) {
				crash(cluster);
			}
			else {
				handOff(cluster);
			}
		}
		long last = minute(cluster);
		List<String> wrong = new ArrayList<>();
		for (int shard = 0; shard < SHARDS; shard++) {
			for (long minute = first; minute < last; minute++) {
				int once = RUNS.getOrDefault("once " + shard + " " + minute, 0);
				int skip = RUNS.getOrDefault("skip " + shard + " " + minute, 0);
				if (once != 1 || skip > 1 || skip == 0 && !this.crashes.contains(minute)) {
					wrong.add("shard " + shard + ", minute " + minute + ": " + once + " and " + skip);
				}
			}
		}
		assertThat(wrong).isEmpty();
		assertThat(this.crashes).isNotEmpty();
	}

	/** Handlers are slow, so that the minute begins while nobody holds the shard. */
	private void handOff(SimulatedCluster cluster) {
		String id = IDS.get(this.random.nextInt(3));
		cluster.participant(id).handlerTakes(Duration.ofMillis(1 + this.random.nextInt(3000)));
		this.owners += cluster.participant(id).held().size();
		cluster.drain(id);
		cluster.advance(Duration.ofSeconds(40));
		cluster.resume(id);
		cluster.advance(Duration.ofSeconds(5));
	}

	private void crash(SimulatedCluster cluster) {
		String id = IDS.get(this.random.nextInt(3));
		this.owners += cluster.participant(id).held().size();
		this.crashes.add(minute(cluster) + 1);
		cluster.participant(id).kill();
		cluster.advance(Duration.ofSeconds(40));
		cluster.start(id);
		cluster.advance(Duration.ofSeconds(5));
	}

	private static Duration untilNextMinute(SimulatedCluster cluster) {
		return Duration.ofMillis(MINUTE.toMillis() - cluster.clock().millis() % MINUTE.toMillis());
	}

	private static long minute(SimulatedCluster cluster) {
		return cluster.clock().millis() / MINUTE.toMillis();
	}

	@ShardHandler
	static class Reports {

		private final VirtualClock clock;

		Reports(VirtualClock clock) {
			this.clock = clock;
		}

		@ShardScheduled(cron = "0 * * * * *", zone = "UTC")
		void once(Shard shard) {
			ran("once", shard);
		}

		@ShardScheduled(cron = "0 * * * * *", zone = "UTC", missed = ShardScheduled.Missed.SKIP)
		void skip(Shard shard) {
			ran("skip", shard);
		}

		private void ran(String method, Shard shard) {
			RUNS.merge(method + " " + shard.id() + " " + this.clock.millis() / MINUTE.toMillis(), 1, Integer::sum);
		}

	}

}
