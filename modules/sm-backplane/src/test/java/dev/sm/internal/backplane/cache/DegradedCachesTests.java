package dev.sm.internal.backplane.cache;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.sm.internal.backplane.TestInstances;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.cache.Cache;
import org.springframework.cache.caffeine.CaffeineCache;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The cache of an instance that may be missing evictions. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DegradedCachesTests {

	private static final Duration TWO_SECONDS = Duration.ofSeconds(2);

	private final TestInstances instances = new TestInstances();

	private final TestInstances.Node node = this.instances.add("a");

	private final Cache cache = CoherentCaches.on(this.node.backplane, List.of("prices", "labels"))
		.decorate(new CaffeineCache("prices", Caffeine.newBuilder().build()), null);

	@BeforeEach
	void stopClock() {
		this.instances.stopClock();
	}

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void anInstanceThatIsCutOffKeepsItsValuesForTwoSeconds() {
		startOther("prices", "labels").setReachable(false);
		load("old");
		this.instances.advanceClock(TWO_SECONDS);
		assertThat(load("first")).isEqualTo("first");
		this.instances.advanceClock(TWO_SECONDS.minusMillis(1));
		assertThat(load("second")).isEqualTo("first");
		this.instances.advanceClock(Duration.ofMillis(1));
		assertThat(load("third")).isEqualTo("third");
		assertThat(this.node.backplane.status().cachesDegraded()).isTrue();
		assertThat(this.node.backplane.status().behind()).containsOnlyKeys("other");
	}

	@Test
	void aLoadOfMoreThanTwoSecondsIsSharedAndKept() {
		startOther("prices", "labels").setReachable(false);
		CompletableFuture<String> slow = new CompletableFuture<>();
		CompletableFuture<String> first = this.cache.retrieve("k", () -> slow);
		this.instances.advanceClock(TWO_SECONDS);
		CompletableFuture<String> second = this.cache.retrieve("k", () -> CompletableFuture.completedFuture("own"));
		this.instances.advanceClock(TWO_SECONDS);
		slow.complete("shared");
		assertThat(List.of(first.join(), second.join(), load("again"))).containsOnly("shared");
	}

	@Test
	void cachesAreDegradedWhileAnotherInstanceListsFewerCaches() {
		TestInstances.Node other = startOther("labels");
		assertThat(this.node.backplane.status().withoutCaches()).containsExactly("other");
		assertThat(this.node.backplane.status().cachesDegraded()).isTrue();
		assertThat(List.of(load("old"), load("new"))).containsOnly("old");
		other.stop();
		await().until(() -> !this.node.backplane.status().cachesDegraded());
		assertThat(load("new")).isEqualTo("new");
	}

	@Test
	void valuesCachedBeforeTheInstanceJoinsAreDiscarded() {
		assertThat(List.of(load("old"), load("new"))).containsOnly("old");
		this.instances.start();
		assertThat(load("new")).isEqualTo("new");
	}

	private TestInstances.Node startOther(String... names) {
		TestInstances.Node other = this.instances.add("other");
		CoherentCaches.on(other.backplane, List.of(names));
		this.instances.start();
		return other;
	}

	private String load(String value) {
		return this.cache.get("k", () -> value);
	}

}
