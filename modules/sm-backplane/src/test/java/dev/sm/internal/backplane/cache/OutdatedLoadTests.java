package dev.sm.internal.backplane.cache;

import java.time.Duration;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

import com.github.benmanes.caffeine.cache.Caffeine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.cache.caffeine.CaffeineCache;

import static org.assertj.core.api.Assertions.assertThat;

/** Callers that miss a key while a load from before its eviction is running. */
class OutdatedLoadTests {

	private final LocalCache cache = new LocalCache(new CaffeineCache("prices", Caffeine.newBuilder().build()), 0,
			() -> 0);

	private final ManuallyTimedFuture outdated = new ManuallyTimedFuture();

	private final CompletableFuture<Object> first = new CompletableFuture<>();

	private final CompletableFuture<Object> second = new CompletableFuture<>();

	@BeforeEach
	void clearDuringALoad() {
		this.cache.joinLoad("k", this.outdated, 0);
		this.cache.evict(null, 1);
	}

	@Test
	void callersWaitForItAndThenShareTheLoadOfTheLast() {
		CompletableFuture<CompletableFuture<Object>> early = this.cache.joinNextLoad("k", this.first, 1);
		this.cache.evict("k", 2);
		CompletableFuture<CompletableFuture<Object>> late = this.cache.joinNextLoad("k", this.second, 2);
		assertThat(early).isNotDone();
		this.outdated.complete("old");
		assertThat(early).isCompletedWithValue(this.second);
		assertThat(late).isCompletedWithValue(this.second);
	}

	@Test
	void aCallerFromBeforeTheEvictionLoadsOnlyForItself() {
		CompletableFuture<CompletableFuture<Object>> fresh = this.cache.joinNextLoad("k", this.first, 1);
		assertThat(this.cache.joinNextLoad("k", this.second, 0)).isCompletedWithValue(this.second);
		this.outdated.cancel(false);
		assertThat(fresh).isCompletedWithValue(this.first);
	}

	@Test
	void aLoadThatIsOutdatedAtItsBeginDelaysTheNextToo() {
		this.cache.joinNextLoad("k", this.first, 1);
		this.cache.evict("k", 2);
		this.outdated.complete("old");
		CompletableFuture<CompletableFuture<Object>> late = this.cache.joinNextLoad("k", this.second, 2);
		assertThat(late).isNotDone();
		this.first.complete("old too");
		assertThat(late).isCompletedWithValue(this.second);
	}

	@Test
	void aLoadThatHangsBlocksItsKeyForFiveSeconds() {
		CompletableFuture<CompletableFuture<Object>> next = this.cache.joinNextLoad("k", this.first, 1);
		this.outdated.hangFor(Duration.ofSeconds(5).minusMillis(1));
		assertThat(next).isNotDone();
		this.outdated.hangFor(Duration.ofSeconds(5));
		assertThat(next).isCompletedWithValue(this.first);
		assertThat(this.outdated).isNotDone();
	}

	@Test
	void aCallerSharesANewerLoadInsteadOfWaiting() {
		this.cache.joinLoad("k", this.first, 1);
		assertThat(this.cache.joinNextLoad("k", this.second, 1)).isCompletedWithValue(this.first);
	}

	@Test
	void aCallerThatHasWaitedTakesAValueThatWasStoredMeanwhile() {
		CompletableFuture<CompletableFuture<Object>> next = this.cache.joinNextLoad("k", this.first, 1);
		this.cache.store("k", "new", 1, Duration.ZERO);
		this.outdated.complete("old");
		assertThat(next.getNow(null)).isCompletedWithValue("new");
	}

	@Test
	void aLoadIsNotKeptEvenIfItsEvictionIsNoLongerRemembered() {
		this.cache.evict("k", 2);
		int moreThanRemembered = 5000;
		IntStream.range(0, moreThanRemembered).forEach((key) -> this.cache.evict("other " + key, 3 + key));
		this.cache.store("k", "old", 1, Duration.ZERO);
		assertThat(this.cache.target().get("k")).isNull();
	}

	/** A future whose copies time out when the test says so, and not in real time. */
	private static final class ManuallyTimedFuture extends CompletableFuture<Object> {

		private final Map<CompletableFuture<?>, Duration> timeouts = new HashMap<>();

		@Override
		public <U> CompletableFuture<U> newIncompleteFuture() {
			return new CompletableFuture<>() {
				@Override
				public CompletableFuture<U> orTimeout(long timeout, TimeUnit unit) {
					ManuallyTimedFuture.this.timeouts.put(this, Duration.of(timeout, unit.toChronoUnit()));
					return this;
				}
			};
		}

		void hangFor(Duration total) {
			this.timeouts.forEach((copy, timeout) -> {
				if (timeout.compareTo(total) <= 0) {
					copy.completeExceptionally(new TimeoutException());
				}
			});
		}

	}

}
