package dev.sm.internal.handler;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.handler.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import dev.sm.testkit.VirtualClock;
import dev.sm.transaction.FencedTransactions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Value;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One class says all: which shards there are, and what runs for each on its owner.
 */
@SmTest(value = ScheduledMethodsTests.DevicePoller.class, participants = 3)
class ScheduledMethodsTests {

	private static final List<String> ROWS = new ArrayList<>();

	private static final List<Poll> POLLS = new ArrayList<>();

	@BeforeEach
	void rows() {
		ROWS.clear();
		POLLS.clear();
		for (int device = 0; device < 30; device++) {
			ROWS.add("rack 1/" + device);
		}
	}

	@Test
	void eachDeviceIsPolledByOneInstanceAtItsPace(SimulatedCluster cluster) {
		cluster.advance(Duration.ofSeconds(60));
		cluster.settle();
		POLLS.clear();
		cluster.advance(Duration.ofSeconds(100));
		assertThat(byDevice()).hasSize(30)
			.allSatisfy((device, polls) -> assertThat(polls).hasSize(10)
				.extracting(Poll::instance)
				.containsOnly(polls.get(0).instance()));
		long startedTogether = POLLS.stream().filter((poll) -> poll.at().equals(POLLS.get(0).at())).count();
		assertThat(startedTogether).isLessThan(5);
	}

	@Test
	void othersGoOnAfterACrash(SimulatedCluster cluster) {
		cluster.advance(Duration.ofSeconds(60));
		cluster.participant("p2").kill();
		POLLS.clear();
		cluster.advance(Duration.ofSeconds(100));
		assertThat(byDevice()).hasSize(30).allSatisfy((device, polls) -> assertThat(polls).hasSizeBetween(7, 11));
		assertThat(POLLS).extracting(Poll::instance).doesNotContain("p2");
	}

	@Test
	void deletedRowsArePolledNoMore(SimulatedCluster cluster) {
		cluster.advance(Duration.ofSeconds(60));
		ROWS.remove(0);
		ROWS.add("new");
		cluster.advance(Duration.ofSeconds(60));
		POLLS.clear();
		cluster.advance(Duration.ofSeconds(20));
		assertThat(byDevice()).hasSize(30).containsKey("new").doesNotContainKey("rack 1/0");
	}

	private static Map<String, List<Poll>> byDevice() {
		return POLLS.stream().collect(Collectors.groupingBy(Poll::device, TreeMap::new, Collectors.toList()));
	}

	record Poll(String device, String instance, Instant at) {

	}

	@ShardHandler
	static class DevicePoller {

		private final VirtualClock clock;

		private final ShardManager shards;

		private final ShardRouter router;

		private final FencedTransactions transactions;

		@Value("${sm.participant.id}")
		private String instance;

		DevicePoller(VirtualClock clock, ShardManager shards, ShardRouter router, FencedTransactions transactions) {
			this.clock = clock;
			this.shards = shards;
			this.router = router;
			this.transactions = transactions;
		}

		@ShardIds
		List<String> devices() {
			return ROWS;
		}

		@ShardScheduled(fixedDelay = 10, timeUnit = TimeUnit.SECONDS)
		void poll(Shard device) {
			assertThat(this.router.isOwner(device.id())).isTrue();
			assertThat(this.shards.held(device.id())).contains(device);
			this.transactions.run(device, () -> POLLS.add(new Poll(device.id(), this.instance, this.clock.instant())));
		}

	}

}
