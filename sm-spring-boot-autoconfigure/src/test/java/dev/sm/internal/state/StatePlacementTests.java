package dev.sm.internal.state;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** A handler, a job and a keyed method all run where their shard's state is. */
@Tag("full")
class StatePlacementTests {

	@Test
	void jobAndCallsOfARowShareItsStateWhichOutlivesTheShard() {
		try (SimulatedCluster cluster = SimulatedCluster.builder().beans(null, Devices.class).build()) {
			List.of("p1", "p2", "p3").forEach(cluster::start);
			cluster.settle();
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
