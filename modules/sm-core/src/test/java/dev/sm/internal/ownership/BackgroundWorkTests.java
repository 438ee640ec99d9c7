package dev.sm.internal.ownership;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.ownership.BackgroundWork.Permit;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class BackgroundWorkTests {

	private long millis;

	private final BackgroundWork work = new BackgroundWork(this::nanoTime);

	@Test
	void drainOfShortWorkAdmitsNothing() {
		Permit ping = this.work.tryAcquire("ping");
		CompletableFuture<Boolean> drained = this.work.drain();
		this.millis = 999;
		assertThat(this.work.tryAcquire("export")).isNull();
		assertThat(drained).isNotDone();
		ping.close();
		assertThat(drained).isDone();
		this.millis = 60_000;
		assertThat(this.work.tryAcquire("ping")).isNull();
	}

	@Test
	void longWorkAdmitsShorterWorkButNoSuccessor() {
		Permit mail = this.work.tryAcquire("mail");
		this.work.tryAcquire("export");
		this.work.drain();
		this.millis = 3000;
		mail.close();
		assertThat(this.work.admits("ping")).isTrue();
		assertThat(this.work.admissionDelayNanos("mail")).hasValue(Duration.ofSeconds(3).toNanos());
		this.millis = 6000;
		assertThat(this.work.admits("mail")).isTrue();
		assertThat(this.work.admits("export")).isFalse();
	}

	@Test
	void longWorkThatBeganDuringTheDrainLetsOthersGoOnToo() {
		Permit export = this.work.tryAcquire("export");
		this.work.drain();
		this.millis = 50_000;
		this.work.tryAcquire("billing");
		this.millis = 60_000;
		export.close();
		assertThat(this.work.oldest().source()).isEqualTo("billing");
		assertThat(this.work.admits("ping")).isTrue();
		assertThat(this.work.admits("export")).isFalse();
	}

	/** Each source starts work whenever it may, with any duration up to its own limit. */
	@Test
	void drainEndsAlthoughAllSourcesHaveABacklog() {
		for (int seed = 0; seed < 100; seed++) {
			SplittableRandom random = new SplittableRandom(seed);
			int[] maxSeconds = random.ints(5, 1, 61).toArray();
			BackgroundWork shard = new BackgroundWork(this::nanoTime);
			TreeMap<Integer, List<Permit>> endings = new TreeMap<>();
			for (int second = 0; second < 600; second++, this.millis += 1000) {
				if (second == 60) {
					assertThat(shard.drain()).isNotDone();
				}
				for (int source = 0; source < maxSeconds.length; source++) {
					Permit permit = shard.tryAcquire("source" + source);
					if (permit != null) {
						endings
							.computeIfAbsent(second + 1 + random.nextInt(maxSeconds[source]),
									(end) -> new ArrayList<>())
							.add(permit);
					}
				}
				endings.getOrDefault(second, List.of()).forEach(Permit::close);
			}
			assertThat(shard.drain()).as("seed %d", seed).isDone();
		}
	}

	private long nanoTime() {
		return TimeUnit.MILLISECONDS.toNanos(this.millis);
	}

}
