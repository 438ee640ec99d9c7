package dev.sm.internal.cache.template;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import com.fasterxml.jackson.annotation.JsonGetter;
import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.sm.cache.CacheCodecException;
import dev.sm.cache.CacheLoadException;
import dev.sm.cache.ShardedTemplate;
import dev.sm.fixture.OpenInView;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.spring.PoolCacheWriter;
import dev.sm.internal.storage.Utf8;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.core.ParameterizedTypeReference;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Reading through.
 */
class GetOrLoadTests {

	private static final Duration TTL = Duration.ofMinutes(1);

	private final ExecutorService executor = Executors.newCachedThreadPool();

	private final List<String> events = new CopyOnWriteArrayList<>();

	private final CacheListener listener = new CacheListener() {

		@Override
		public void onCommand(String pool, String node, String operation, Outcome outcome, long nanos) {
		}

		@Override
		public void onEvent(String pool, String node, Event event) {
			GetOrLoadTests.this.events.add(pool + " " + node + " " + event);
		}

	};

	private final Pools pools = open(Duration.ofMinutes(1));

	private final ShardedTemplate template = this.pools.get("p");

	private final AtomicInteger loads = new AtomicInteger();

	private Pools open(Duration loadDeadline) {
		return TestPools.builder()
			.pools(List.of(TestPools.memory(2, (pool) -> pool.loadDeadline(loadDeadline))))
			.listener(this.listener)
			.loadExecutor(this.executor)
			.build();
	}

	@AfterEach
	void close() {
		this.pools.close();
		this.executor.shutdownNow();
	}

	@Test
	void presentValueIsNotLoaded() {
		this.template.set("k", "there");
		assertThat(this.template.getOrLoad("k", String.class, TTL, this::count)).isEqualTo("there");
		assertThat(this.template.async().getOrLoad("k", String.class, TTL, this::count).join()).isEqualTo("there");
		assertThat(this.loads).hasValue(0);
	}

	@Test
	void absentValueIsLoadedAndWritten() {
		assertThat(this.template.getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 1");
		assertThat(this.template.get("k", String.class)).isEqualTo("load 1");
	}

	@Test
	void asyncLoadRunsOnTheExecutorAndIsWritten() {
		assertThat(
				this.template.async().getOrLoad("k", String.class, TTL, () -> Thread.currentThread().getName()).join())
			.startsWith("pool-");
		assertThat(this.template.get("k", String.class)).startsWith("pool-");
	}

	@Test
	void asyncLoadThatItsCallerCancelsIsStillWritten() {
		CompletableFuture<Boolean> begun = new CompletableFuture<>();
		CompletableFuture<String> slow = new CompletableFuture<>();
		CompletableFuture<String> loading = this.template.async().getOrLoad("k", String.class, TTL, () -> {
			begun.complete(true);
			return slow.join();
		});
		begun.join();
		loading.cancel(false);
		slow.complete("value");
		assertThat(this.template.getOrLoad("k", String.class, TTL, () -> "second load")).isEqualTo("value");
	}

	@Test
	void concurrentCallersWaitForOneLoad() throws Exception {
		CountDownLatch begun = new CountDownLatch(1);
		CountDownLatch go = new CountDownLatch(1);
		Callable<String> loader = () -> {
			begun.countDown();
			go.await();
			return count();
		};
		List<Future<String>> callers = new ArrayList<>();
		callers.add(this.executor.submit(() -> this.template.getOrLoad("k", String.class, TTL, loader)));
		begun.await();
		for (int i = 0; i < 5; i++) {
			callers.add(this.executor.submit(() -> this.template.getOrLoad("k", String.class, TTL, loader)));
			callers.add(this.template.async().getOrLoad("k", String.class, TTL, loader));
		}
		go.countDown();
		for (Future<String> caller : callers) {
			assertThat(caller.get(10, TimeUnit.SECONDS)).isEqualTo("load 1");
		}
		assertThat(this.loads).hasValue(1);
	}

	@Test
	void manyRacingCallersLoadOnce() throws Exception {
		for (int round = 0; round < 50; round++) {
			String key = "k" + round;
			AtomicInteger loaded = new AtomicInteger();
			CountDownLatch start = new CountDownLatch(1);
			List<Future<Integer>> callers = new ArrayList<>();
			for (int i = 0; i < 8; i++) {
				callers.add(this.executor.submit(() -> {
					start.await();
					return this.template.getOrLoad(key, Integer.class, TTL, loaded::incrementAndGet);
				}));
			}
			start.countDown();
			for (Future<Integer> caller : callers) {
				assertThat(caller.get(10, TimeUnit.SECONDS)).as(key).isEqualTo(1);
			}
			assertThat(loaded).as(key).hasValue(1);
		}
	}

	@Test
	void waitersGetCopiesOfTheirOwn() throws Exception {
		CountDownLatch begun = new CountDownLatch(1);
		CountDownLatch go = new CountDownLatch(1);
		Map<String, Object> value = new HashMap<>(Map.of("a", 1));
		Callable<Map<String, Object>> loader = () -> {
			begun.countDown();
			go.await();
			return value;
		};
		ParameterizedTypeReference<Map<String, Object>> type = new ParameterizedTypeReference<>() {
		};
		this.executor.submit(() -> this.template.getOrLoad("k", type, TTL, loader));
		begun.await();
		CompletableFuture<Map<String, Object>> waiter = this.template.async().getOrLoad("k", type, TTL, loader);
		go.countDown();
		assertThat(waiter.get(10, TimeUnit.SECONDS)).isEqualTo(value).isNotSameAs(value);
	}

	@Test
	void loadOfNothingIsNotWritten() {
		assertThat(this.template.getOrLoad("k", String.class, TTL, () -> null)).isNull();
		assertThat(this.template.async().getOrLoad("k", String.class, TTL, () -> null).join()).isNull();
		assertThat(this.template.getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 1");
	}

	@Test
	void loadNeverReplacesWhatWasWrittenMeanwhile() {
		this.template.getOrLoad("k", String.class, TTL, () -> {
			this.template.set("k", "newer");
			return "older";
		});
		assertThat(this.template.get("k", String.class)).isEqualTo("newer");
	}

	@Test
	void waiterRunsItsOwnLoaderWhenTheLoadFails() throws Exception {
		List<CompletableFuture<String>> waiter = new ArrayList<>();
		assertThatExceptionOfType(CacheLoadException.class)
			.isThrownBy(() -> this.template.getOrLoad("k", String.class, TTL, () -> {
				waiter.add(asAnotherCaller(() -> this.template.async().getOrLoad("k", String.class, TTL, this::count)));
				throw new IOException("source is away");
			}))
			.withMessageContainingAll(KeyText.of("k"), "'p'", "source is away")
			.withCauseInstanceOf(IOException.class);
		assertThat(waiter.get(0).get(10, TimeUnit.SECONDS)).isEqualTo("load 1");
	}

	@Test
	void uncheckedExceptionOfTheLoaderReachesItsCallerAsItIs() {
		NoSuchElementException unknown = new NoSuchElementException();
		Callable<String> loader = () -> {
			throw unknown;
		};
		assertThatException().isThrownBy(() -> this.template.getOrLoad("k", String.class, TTL, loader))
			.isSameAs(unknown);
		assertThatException().isThrownBy(() -> this.template.async().getOrLoad("k", String.class, TTL, loader).get())
			.havingCause()
			.isSameAs(unknown);
	}

	@Test
	void waitersShareAResultThatIsNotStored() throws Exception {
		List<CompletableFuture<String>> waiter = new ArrayList<>();
		this.template.getOrLoad("k", String.class, TTL, () -> {
			waiter.add(asAnotherCaller(() -> this.template.async().getOrLoad("k", String.class, TTL, this::count)));
			return null;
		});
		assertThat(waiter.get(0).get(10, TimeUnit.SECONDS)).isNull();
	}

	@Test
	void waitersThatGiveUpLeaveTheLoadAlone() {
		assertThat(this.template.getOrLoad("k", String.class, TTL, () -> asAnotherCaller(() -> {
			this.template.async().getOrLoad("k", String.class, TTL, this::count).cancel(true);
			Thread.currentThread().interrupt();
			assertThatExceptionOfType(DataAccessResourceFailureException.class)
				.isThrownBy(() -> this.template.getOrLoad("k", String.class, TTL, this::count))
				.withMessageContaining("interrupted");
			return "interrupted: " + Thread.interrupted();
		}))).isEqualTo("interrupted: true");
		assertThat(this.template.get("k", String.class)).isEqualTo("interrupted: true");
		assertThat(this.loads).hasValue(0);
	}

	@Test
	void callerInATransactionLoadsForItselfAndStoresNothing() {
		assertThatNoFormWaitsForTheLoad(TransactionSynchronizationManager::initSynchronization);
	}

	@Test
	void callbackAfterACommitLoadsForItselfAndStoresNothing() {
		// Spring has ended the synchronization by then, but still holds the connection.
		assertThatNoFormWaitsForTheLoad(() -> TransactionSynchronizationManager.setActualTransactionActive(true));
	}

	@Test
	void requestThatHasUsedJpaLoadsForItselfAndStoresNothing() {
		assertThatNoFormWaitsForTheLoad(
				() -> TransactionSynchronizationManager.bindResource("factory", new OpenInView(true)));
	}

	@Test
	void requestThatHasNotUsedJpaWaitsForTheLoad() {
		try (ManualPool manual = new ManualPool()) {
			ShardedTemplate template = new DefaultShardedTemplate(manual.open(ManualPool.ON_FIRST));
			List<CompletableFuture<String>> request = new ArrayList<>();
			template.getOrLoad("k", String.class, TTL, () -> asAnotherCaller(() -> {
				TransactionSynchronizationManager.bindResource("factory", new OpenInView(false));
				request.add(template.async().getOrLoad("k", String.class, TTL, this::count));
				manual.pass(Duration.ofSeconds(1));
				return "first";
			}));
			assertThat(request.get(0)).isCompletedWithValue("first");
		}
	}

	private void assertThatNoFormWaitsForTheLoad(Runnable prepareThread) {
		PoolCacheWriter writer = new PoolCacheWriter((cache) -> ((DefaultShardedTemplate) this.template).pool());
		this.template.getOrLoad("k", String.class, TTL, () -> asAnotherCaller(() -> {
			prepareThread.run();
			assertThat(this.template.getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 1");
			assertThat(this.template.async().getOrLoad("k", String.class, TTL, this::count).join()).isEqualTo("load 2");
			assertThat(writer.get("c", Utf8.bytes("k"), () -> Utf8.bytes(count()), TTL, false))
				.isEqualTo(Utf8.bytes("load 3"));
			return "first";
		}));
		assertThat(this.template.get("k", String.class)).isEqualTo("first");
		assertThat(this.events).hasSize(3).containsOnly("p " + this.template.nodeFor("k") + " UNSHARED");
	}

	private <T> T asAnotherCaller(Callable<T> call) throws Exception {
		return this.executor.submit(call).get(10, TimeUnit.SECONDS);
	}

	@Test
	void loaderMayLoadItsOwnKey() {
		assertThat(this.template.getOrLoad("k", String.class, TTL,
				() -> this.template.getOrLoad("k", String.class, TTL, this::count) + ", "
						+ this.template.async().getOrLoad("k", String.class, TTL, this::count).join()))
			.isEqualTo("load 1, load 2");
		assertThat(this.template.get("k", String.class)).isEqualTo("load 1, load 2");
	}

	@Test
	void loadersThatNeedEachOthersKeysEnd() throws Exception {
		CyclicBarrier both = new CyclicBarrier(2);
		List<Future<String>> callers = new ArrayList<>();
		try (Pools impatient = open(Duration.ofMillis(150))) {
			ShardedTemplate template = impatient.get("p");
			for (List<String> keys : List.of(List.of("a", "b"), List.of("b", "a"))) {
				callers.add(this.executor.submit(() -> template.getOrLoad(keys.get(0), String.class, TTL, () -> {
					both.await();
					return template.getOrLoad(keys.get(1), String.class, TTL, () -> "inner");
				})));
			}
			for (Future<String> caller : callers) {
				assertThat(caller.get(10, TimeUnit.SECONDS)).isEqualTo("inner");
			}
		}
	}

	@Test
	void executorThatRefusesFailsTheLoad() {
		this.executor.shutdown();
		assertThat(this.template.async().getOrLoad("k", String.class, TTL, this::count)).isCompletedExceptionally();
		assertThat(this.template.getOrLoad("k", String.class, TTL, this::count)).isEqualTo("load 1");
	}

	@Test
	void valueThatCannotBeEncodedFailsTheLoad() {
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> this.template.getOrLoad("k", Object.class, TTL, () -> new Unwritable("x")));
	}

	@Test
	void whatAnotherVersionHasWrittenIsLoadedAnewOnce() {
		this.template.getOrLoad("k", User1.class, TTL, () -> new User1("Ada"));
		this.template.getOrLoad("l", User1.class, TTL, () -> new User1("Ada"));
		for (int i = 0; i < 3; i++) {
			assertThat(this.template.getOrLoad("k", User2.class, TTL, this::user))
				.isEqualTo(new User2(List.of("Ada"), 1));
			assertThat(this.template.async().getOrLoad("l", User2.class, TTL, this::user).join().name())
				.containsExactly("Ada");
		}
		assertThat(this.loads).hasValue(2);
	}

	@Test
	void loadedValueThatCannotBeReadBackIsRejectedImmediately() {
		for (int i = 0; i < 2; i++) {
			assertThatExceptionOfType(CacheCodecException.class)
				.isThrownBy(() -> this.template.getOrLoad("k", Object.class, TTL, () -> "text"))
				.withMessageContaining("request the stored type");
		}
		assertThat(this.template.get("k", String.class)).isNull();
	}

	@Test
	void aValueThatWouldLoseAFieldIsNotCached() {
		record Login(String name, @JsonIgnore String password) {
		}
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> this.template.getOrLoad("k", Login.class, TTL, () -> new Login("Ada", "secret")))
			.withMessageContaining("value.password");
		assertThat(this.template.get("k", Login.class)).isNull();
	}

	@Test
	void aValueWithARenamedFieldIsLoadedAgain() {
		record Renamed(String login) {
		}
		this.template.set("k", new User1("Ada"));
		assertThatExceptionOfType(CacheCodecException.class).isThrownBy(() -> this.template.get("k", Renamed.class));
		assertThat(this.template.getOrLoad("k", Renamed.class, TTL, () -> new Renamed("Bob")))
			.isEqualTo(new Renamed("Bob"));
	}

	private User2 user() {
		return new User2(List.of("Ada"), this.loads.incrementAndGet());
	}

	record User1(String name) {

	}

	record User2(List<String> name, int logins) {

	}

	private String count() {
		return "load " + this.loads.incrementAndGet();
	}

	record Unwritable(String text) {

		@JsonGetter
		public String getBroken() {
			throw new IllegalStateException(this.text);
		}

	}

}
