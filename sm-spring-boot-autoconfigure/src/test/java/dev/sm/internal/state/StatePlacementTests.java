package dev.sm.internal.state;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
import dev.sm.call.UnknownShardException;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.testkit.SimulatedCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

/** Where a state may be used. One instance must refuse what three would. */
class StatePlacementTests {

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void misplacedUseNamesItsFix(int participants) {
		try (SimulatedCluster cluster = start(participants, Counters.class, Devices.class)) {
			Counters counters = cluster.participant("p1").bean(Counters.class);
			assertThat(counters.add("ada", "ada")).isOne();
			assertThatIllegalStateException().isThrownBy(() -> counters.counts().get("ada"))
				.withMessageContaining("@ShardKey parameter");
			assertThatIllegalStateException().isThrownBy(() -> counters.add("ada", "user:ada"))
				.withMessageContaining("Use the key of the call");
			assertThatIllegalStateException().isThrownBy(() -> counters.addForDevice("boiler"))
				.withMessageContaining("forService(\"devices\")");
		}
	}

	@Test
	void jobAndCallsOfARowShareItsStateWhichOutlivesTheShard() {
		try (SimulatedCluster cluster = start(3, Devices.class)) {
			Devices devices = cluster.participant("p1").bean(Devices.class);
			int before = devices.polls("boiler");
			cluster.advance(Duration.ofHours(2));
			assertThat(devices.polls("boiler")).isEqualTo(before + 2);
			cluster.participant("p2").stop();
			cluster.participant("p3").stop();
			devices.ids().remove("boiler");
			cluster.advance(Duration.ofHours(2));
			assertThatExceptionOfType(UnknownShardException.class).isThrownBy(() -> devices.polls("boiler"));
			assertThat(devices.state().scan()).contains(Map.entry("boiler", before + 2));
		}
	}

	private static SimulatedCluster start(int participants, Class<?>... beans) {
		SimulatedCluster cluster = SimulatedCluster.builder().beans(null, beans).build();
		IntStream.rangeClosed(1, participants).forEach((number) -> cluster.start("p" + number));
		cluster.settle();
		return cluster;
	}

	static class Counters {

		private final KeyedState<Integer> counts;

		Counters(KeyedStates states) {
			this.counts = states.durable("counts", Integer.class);
		}

		int add(@ShardKey String key, String used) {
			return this.counts.update(used, (count) -> (count != null) ? count + 1 : 1);
		}

		int addForDevice(@ShardKey(service = "devices") String id) {
			return add(id, id);
		}

		KeyedState<Integer> counts() {
			return this.counts;
		}

	}

	@ShardHandler("devices")
	static class Devices {

		private final List<String> ids = new CopyOnWriteArrayList<>(List.of("boiler", "pump", "valve"));

		private final KeyedState<Integer> polls;

		Devices(KeyedStates states) {
			this.polls = states.forService("devices").writeBehind("polls", Integer.class);
		}

		@ShardIds
		List<String> ids() {
			return this.ids;
		}

		@OnShardAdd
		void add(String id) {
			this.polls.update(id, (count) -> (count != null) ? count : 0);
		}

		@ShardScheduled(cron = "0 30 * * * *", zone = "UTC")
		void poll(Shard device) {
			this.polls.update(device.id(), (count) -> count + 1);
		}

		int polls(@ShardKey(service = "devices") String id) {
			return this.polls.get(id);
		}

		KeyedState<Integer> state() {
			return this.polls;
		}

	}

}
