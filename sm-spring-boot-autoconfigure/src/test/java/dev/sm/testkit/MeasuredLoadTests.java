package dev.sm.testkit;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.ownership.BusyTime;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/** Balancing by measured load, with runs that arrive at random in virtual time. */
@ParameterizedClass(name = "{0} participants, seed {1}")
@MethodSource("clusters")
@Tag("full")
class MeasuredLoadTests {

	@Parameter(0)
	int participants;

	@Parameter(1)
	int seed;

	private SimulatedCluster cluster;

	private final Map<String, Shard> added = new HashMap<>();

	private Random random;

	private int drops;

	private double handlersLoad = Double.NaN;

	static Stream<Arguments> clusters() {
		return IntStream.range(0, Integer.getInteger("test.load.seeds", 3))
			.mapToObj((seed) -> Arguments.of(List.of(2, 3, 10).get(seed % 3), seed));
	}

	@AfterEach
	void stop() {
		this.cluster.close();
	}

	@ParameterizedTest(name = "{0} runs a second of {1} s")
	@CsvSource({ "0.2, 20", "0.5, 1", "3, 0.002", "3, 0.1", "20, 0.02" })
	void evenLoadWithOutliersMovesNothing(double rate, double mean) {
		start(true);
		run(600, rate, this::anyShard, () -> mean * ((this.random.nextInt(100) == 0) ? 100 : exponential()));
		assertThat(this.drops).isZero();
	}

	@Test
	void oneHotShardStays() {
		start(true);
		run(900, 20, () -> (this.random.nextInt(3) > 0) ? "7" : anyShard(), () -> 0.05 * exponential());
		assertThat(this.drops).isZero();
	}

	@Test
	void twoHotShardsPartOnce() {
		List<String> hot = start(true).subList(0, 2);
		run(90, 20, () -> oneOf(hot), () -> 0.05);
		assertThat(this.cluster.holderOf(hot.get(0))).isNotEqualTo(this.cluster.holderOf(hot.get(1)));
		run(600, 20, () -> oneOf(hot), () -> 0.05);
		assertThat(this.drops).isEqualTo(2);
	}

	@Test
	void theShardsOfABusyParticipantSpreadAndThenStay() {
		List<String> hot = start(true);
		run(45, 100, () -> oneOf(hot), () -> 0.01);
		assertThat(hot).filteredOn(this.cluster.participant("p0").held()::contains)
			.hasSizeLessThanOrEqualTo(hot.size() * 2 / 3);
		this.drops = 0;
		run(600, 20, () -> oneOf(hot), () -> 0.05);
		assertThat(this.drops).isZero();
	}

	@Test
	void byDefaultTheLoadIsOnlyShown() {
		List<String> hot = start(false);
		run(90, 100, () -> oneOf(hot), () -> 0.02);
		assertThat(this.drops).isZero();
		assertThat(shownLoad()).isCloseTo(2, within(0.3));
		this.cluster.advance(Duration.ofSeconds(21));
		assertThat(shownLoad()).isZero();
	}

	@Test
	void aRunThatHangsIsLoad() {
		start(false);
		shard("7").orElseThrow().busyTime().begin();
		this.cluster.advance(Duration.ofSeconds(45));
		assertThat(shownLoad()).isEqualTo(1);
	}

	@Test
	void aHandlersLoadComesFirst() {
		this.handlersLoad = 5;
		List<String> hot = start(true);
		run(60, 100, () -> oneOf(hot), () -> 0.02);
		assertThat(this.drops).isZero();
		assertThat(shownLoad()).isEqualTo(5 * 64);
	}

	/** Starts one participant after the other, and returns the shards of the first. */
	private List<String> start(boolean balance) {
		this.random = new Random(this.seed);
		ClusterBuilder builder = SimulatedCluster.builder().service("test", 64).seed(this.seed);
		builder.measuredLoad = balance;
		this.cluster = builder.callbacks((id) -> new ShardCallback() {

			@Override
			public void add(Shard shard) {
				MeasuredLoadTests.this.added.put(shard.id(), shard);
			}

			@Override
			public void drop(Shard shard) {
				MeasuredLoadTests.this.drops++;
			}

			@Override
			public double load(Shard shard) {
				return MeasuredLoadTests.this.handlersLoad;
			}

		}).build();
		for (int i = 0; i < this.participants; i++) {
			this.cluster.start("p" + i);
			this.cluster.settle();
			this.cluster.advance(Duration.ofMillis(this.random.nextInt(10_000)));
		}
		this.drops = 0;
		return this.cluster.participant("p0").held().stream().sorted().toList();
	}

	/** All times are seconds. The runs that are left at the end are cut short. */
	private void run(int seconds, double rate, Supplier<String> shards, DoubleSupplier durations) {
		PriorityQueue<Run> running = new PriorityQueue<>(Comparator.comparingDouble(Run::endsAt));
		double now = 0;
		double arrival = 0;
		while (now < seconds) {
			boolean arrives = running.isEmpty() || arrival < running.peek().endsAt();
			double next = arrives ? arrival : running.peek().endsAt();
			this.cluster.advance(Duration.ofNanos((long) ((next - now) * 1e9)));
			now = next;
			if (arrives) {
				String id = shards.get();
				shard(id).map(ManagedShard::busyTime)
					.ifPresent((busy) -> running.add(new Run(busy, busy.begin(), next + durations.getAsDouble())));
				arrival += exponential() / rate;
			}
			else {
				running.remove().end();
			}
		}
		running.forEach(Run::end);
	}

	private Optional<ManagedShard> shard(String id) {
		return Optional.ofNullable(this.added.get(id)).map(ManagedShard::of);
	}

	private double shownLoad() {
		return this.cluster.participant("p0")
			.describe("test")
			.participants()
			.stream()
			.mapToDouble(ParticipantInfo::load)
			.sum();
	}

	private double exponential() {
		return this.random.nextExponential();
	}

	private String anyShard() {
		return Integer.toString(this.random.nextInt(64));
	}

	private String oneOf(List<String> shards) {
		return shards.get(this.random.nextInt(shards.size()));
	}

	private record Run(BusyTime busy, long beganAt, double endsAt) {

		void end() {
			this.busy.end(this.beganAt);
		}

	}

}
