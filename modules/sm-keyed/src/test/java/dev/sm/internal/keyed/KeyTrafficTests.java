package dev.sm.internal.keyed;

import java.util.List;
import java.util.stream.Stream;

import dev.sm.internal.keyed.KeyTraffic.BusyKey;
import dev.sm.internal.keyed.KeyTraffic.CallTotals;
import dev.sm.internal.keyed.KeyTraffic.Report;
import dev.sm.internal.keyed.KeyTraffic.Summary;
import dev.sm.internal.ownership.CurrentShard;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

class KeyTrafficTests {

	private long millis = -20_000;

	private final KeyTraffic traffic = new KeyTraffic(() -> this.millis * 1_000_000);

	@ParameterizedTest
	@CsvSource({ "0, 2", "0, 10", "100, 10", "0, 63", "0, 200" })
	void theRateIsThatOfTheBurst(int quietSeconds, int busySeconds) {
		for (int i = 0; i < quietSeconds; i++, this.millis += 1000) {
			call("hot");
		}
		for (int i = 0; i < busySeconds * 500; i++, this.millis += 2) {
			call("hot");
		}
		call("once");
		List<BusyKey> keys = summary(this.traffic).busiest();
		assertThat(keys.get(0).rate()).isCloseTo(500, withinPercentage(10));
		assertThat(keys.get(1).rate()).isEqualTo(1.0 / 60);
	}

	@Test
	void forgetsAfterAMinute() {
		call("a");
		this.millis += 59_000;
		assertThat(summary(this.traffic).busiest()).hasSize(1);
		this.millis += 2_000;
		assertThat(summary(this.traffic)).isEqualTo(new Summary(List.of(), CallTotals.NONE));
	}

	@Test
	@Tag("full")
	void findsHotSlowAndRefusedKeysAmongAMillion() {
		this.traffic.recordCall(id("slow"), "m", 400, 600, true, false);
		this.traffic.recordCall(id("refused"), "m", 0, 0, false, true);
		for (int i = 0; i < 1_000_000; i++) {
			this.millis += (i % 50 == 0) ? 1 : 0;
			call((i % 100 == 0) ? "hot" : "key" + i);
		}
		Summary summary = summary(this.traffic);
		assertThat(summary.busiest()).extracting(BusyKey::key)
			.hasSize(20)
			.startsWith("hot")
			.contains("slow", "refused");
		assertThat(summary.busiest().get(0).rate()).isCloseTo(500, withinPercentage(5));
		assertThat(summary.calls()).isEqualTo(new CallTotals(1_000_002, 1, 1, 1000));
	}

	@Test
	void manySlowKeysDoNotHideTheBusiest() {
		for (int i = 0; i < 1000; i++) {
			call("hot");
			this.traffic.recordCall(id("slow" + i), "m", 0, 2000, true, false);
		}
		assertThat(summary(this.traffic).busiest().get(0).key()).isEqualTo("hot");
	}

	@Test
	void longKeysAreCutAndStayApart() {
		String start = "x".repeat(1023);
		call(start + "😀".repeat(500_000) + "a");
		call(start + "😀".repeat(500_000) + "b");
		assertThat(summary(this.traffic).busiest()).hasSize(2)
			.allMatch((busy) -> busy.truncated() && busy.key().equals(start));
	}

	@Test
	void mergesInstancesWithDifferentClocks() {
		KeyTraffic other = new KeyTraffic(() -> this.millis * 1_000_000 + Long.MAX_VALUE / 2);
		this.traffic.recordCall(id("a"), "m", 10, 100, true, false);
		this.traffic.recordCall(id("a"), "m", 1, 0, false, true);
		other.recordDelivery(key("a"), "inbox", 30, 3000);
		this.millis += 15_000;
		assertThat(summary(this.traffic, other))
			.isEqualTo(new Summary(List.of(new BusyKey("s", "a", false, false, 0.1, 20, 1550, 0, 1, "inbox")),
					new CallTotals(2, 0, 1, 110)));
	}

	@Test
	void namesWhatTakesTheTimeAndNotWhatIsCalledMost() {
		for (int i = 0; i < 1000; i++, this.millis += 20) {
			if (i % 100 == 0) {
				this.traffic.recordDelivery(key("a"), "expiries", 0, 1500);
			}
			this.traffic.recordCall(id("a"), "hold", 1400, 2, true, false);
		}
		assertThat(summary(this.traffic).busiest()).extracting(BusyKey::target).containsExactly("expiries");
	}

	@Test
	void aShardIsCountedApartFromAKeyWithTheSameText() {
		call("28");
		this.traffic.recordCall(KeyTraffic.Id.of(key("28"), true), "m", 1, 2, true, false);
		assertThat(summary(this.traffic).busiest()).extracting(BusyKey::isShardId)
			.containsExactlyInAnyOrder(true, false);
	}

	@Test
	void mergesTheReportOfAReleaseThatMarksNoShardIds() {
		call("a");
		String older = JsonMapper.shared().writeValueAsString(this.traffic.report()).replace(",\"shardId\":false", "");
		assertThat(older).doesNotContain("shardId");
		assertThat(
				KeyTraffic.summarize(List.of(this.traffic.report(), JsonMapper.shared().readValue(older, Report.class)))
					.busiest())
			.hasSize(1);
	}

	private static KeyTraffic.Id id(String key) {
		return KeyTraffic.Id.of(key(key), false);
	}

	private void call(String key) {
		this.traffic.recordCall(id(key), "m", 1, 2, true, false);
	}

	private static CurrentShard.Key key(String key) {
		return new CurrentShard.Key("s", key);
	}

	private static Summary summary(KeyTraffic... instances) {
		JsonMapper json = JsonMapper.shared();
		return KeyTraffic.summarize(Stream.of(instances)
			.map((each) -> json.readValue(json.writeValueAsBytes(each.report()), Report.class))
			.toList());
	}

}
