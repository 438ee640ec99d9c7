package dev.sm.internal.call;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

import javax.sql.DataSource;

import dev.sm.call.ShardKey;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Request;
import dev.sm.shard.Shard;
import io.micrometer.observation.ObservationRegistry;
import reactor.core.publisher.Flux;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.ThrowingSupplier;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/**
 * The owner's side of calls, for one shard. It has no timer, and runs each method on the
 * thread that brings the request.
 */
final class TestOwner {

	static final Duration TIMEOUT = Duration.ofSeconds(20);

	static final String KEY = "ada";

	static final String OTHER_KEY = "alan";

	final LosableShard shard = new LosableShard("a", 1);

	final Shop shop = new Shop();

	final KeyedBean<Shop> bean = new KeyedBean<>(this.shop);

	final ExceptionCodec exceptions = new ExceptionCodec(JsonMapper.shared(), getClass().getClassLoader());

	final StreamServer streams = new StreamServer(this.exceptions);

	final List<String> notices = new ArrayList<>();

	final ObservationRegistry observations = ObservationRegistry.create();

	final ServedShards shards;

	final RunningCalls running;

	final FutureServer futures;

	private final CallHandler handler;

	Stage stage = Stage.READY;

	TestOwner() {
		this(TIMEOUT);
	}

	/**
	 * @param timeout that of calls, and of a drop's wait for them
	 */
	TestOwner(Duration timeout) {
		Calls.Settings settings = settings(timeout, 1, () -> this.stage);
		this.shards = new ServedShards(Map.of(KeyedBean.SERVICE, timeout));
		this.running = new RunningCalls(timeout, settings.concurrency());
		this.futures = new FutureServer(Runnable::run, settings);
		this.handler = new CallHandler(this.bean.methods, this.shards, this.running, this.streams, this.futures,
				this.exceptions, new CallObservations(this.observations), this.notices::add, settings);
		announce(this.shards, Event.ADD, this.shard);
	}

	static Calls.Settings settings(Duration timeout, int concurrency, Supplier<Stage> stage) {
		Startup startup = new Startup(stage, () -> {
		});
		return new Calls.Settings(timeout, concurrency, false, TestOwner.class.getClassLoader(), startup);
	}

	/** Adds or drops a shard whose handler does nothing. */
	static void announce(ServedShards shards, Event event, Shard shard) {
		assertThatNoException().isThrownBy(() -> shards.intercept(event, shard, () -> {
		}));
	}

	/** Starts a task on a new thread, and returns once that waits or has ended. */
	static <T> Future<T> runUntilItWaits(Callable<T> task) {
		FutureTask<T> result = new FutureTask<>(task);
		Thread thread = new Thread(result);
		thread.start();
		await().until(() -> thread.getState() == Thread.State.TIMED_WAITING || result.isDone());
		return result;
	}

	Reply call(String method) {
		return call(method, KEY, Map.of());
	}

	Reply call(String method, String key, Map<String, String> headers) {
		Request request = this.bean.request(method, key);
		request.headers().putAll(headers);
		return send(request);
	}

	Reply send(Request request) {
		return ThrowingSupplier.of(() -> this.handler.exchange(request)).get();
	}

	/** Runs a keyed method that has the given body. */
	Reply run(Runnable body) {
		this.shop.nextBody.set(body);
		return call("run");
	}

	Reply runInTransaction(Consumer<TransactionStatus> body) {
		DataSource database = new DriverManagerDataSource("jdbc:h2:mem:");
		return run(() -> new TransactionTemplate(new JdbcTransactionManager(database)).executeWithoutResult(body));
	}

	static class Shop {

		final AtomicInteger runs = new AtomicInteger();

		/** What the next call of any method does before it returns. */
		final AtomicReference<Runnable> nextBody = new AtomicReference<>();

		CompletableFuture<String> answer = new CompletableFuture<>();

		Flux<Integer> prices = Flux.never();

		void run(@ShardKey String key) {
			this.runs.incrementAndGet();
			Optional.ofNullable(this.nextBody.getAndSet(null)).ifPresent(Runnable::run);
		}

		@Transactional
		void write(@ShardKey String key) {
			run(key);
		}

		@Transactional(readOnly = true)
		void read(@ShardKey String key) {
			run(key);
		}

		CompletableFuture<String> ask(@ShardKey String key) {
			run(key);
			return this.answer;
		}

		CompletableFuture<String> confirm(@ShardKey String key) {
			return ask(key);
		}

		Flux<Integer> watch(@ShardKey String key) {
			run(key);
			return this.prices;
		}

		Flux<String> pages(@ShardKey String key) {
			return Flux.just("a", "b", "c")
				.map((letter) -> letter.repeat(400_000))
				.doOnComplete(() -> this.answer.complete("sent"));
		}

		List<Object> cycle(@ShardKey String key) {
			List<Object> cycle = new ArrayList<>();
			cycle.add(cycle);
			return cycle;
		}

	}

}
