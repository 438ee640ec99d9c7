package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.cache.AsyncShardedOperations;
import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.RedisServers;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Methods with {@code sync = true} that return a future or a publisher, on two instances.
 */
@Tag("full")
@Timeout(30)
class AsyncCacheableTests {

	@RegisterExtension
	static final RedisServers servers = new RedisServers(1);

	private static AnnotationConfigApplicationContext first;

	private static AnnotationConfigApplicationContext second;

	private final Books here = first.getBean(Books.class);

	private final Books there = second.getBean(Books.class);

	private final Cache cache = second.getBean(CacheManager.class).getCache("books");

	private final CompletableFuture<String> slow = new CompletableFuture<>();

	@BeforeAll
	static void start() {
		first = instance(servers.urls().get(0));
		second = instance(servers.urls().get(0));
	}

	static AnnotationConfigApplicationContext instance(String url) {
		AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
		TestPropertyValues
			.of("sm.cache.spring.enabled=true", "sm.cache.pools.default.nodes.n1.url=" + url,
					"sm.cache.pools.default.timeout=10s", "sm.cache.pools.default.load.deadline=2s",
					"spring.cache.redis.key-prefix=shop:")
			.applyTo(context);
		context.register(Application.class);
		context.refresh();
		return context;
	}

	@AfterAll
	static void stop() {
		first.close();
		second.close();
	}

	@Test
	void loadsOnceForEachKindOfResultAndThread() {
		loadsOnce("future", (books, source) -> books.future("future", source));
		loadsOnce("mono", (books, source) -> books.mono("mono", source).toFuture());
		loadsOnce("flux", (books, source) -> books.flux("flux", source).single().toFuture());
		loadsOnce("loop", (books, source) -> onEventLoop(() -> books.future("loop", source)));
	}

	private void loadsOnce(String key, BiFunction<Books, Source, CompletableFuture<String>> call) {
		AtomicInteger loads = new AtomicInteger();
		CompletableFuture<String> value = new CompletableFuture<>();
		CompletableFuture<Boolean> started = new CompletableFuture<>();
		Source source = () -> {
			loads.incrementAndGet();
			started.complete(true);
			return value;
		};
		List<CompletableFuture<String>> results = Stream.of(this.here, this.there, this.here, this.there)
			.map((books) -> call.apply(books, source))
			.toList();
		started.join();
		value.complete("value");
		assertThat(results).allSatisfy((result) -> assertThat(result.join()).isEqualTo("value"));
		assertThat(loads).as(key).hasValue(1);
		assertThat(this.cache.get(key)).isNotNull();
	}

	@Test
	void loadsOnTheCallersThreadWithTheSettingsOfTheCache() {
		String name = Thread.currentThread().getName();
		assertThat(this.here.future("own", () -> done(Thread.currentThread().getName())).join()).isEqualTo(name);
		assertThat(this.cache.get("own", String.class)).isEqualTo(name);
		assertThat(servers.get(0).execute("TTL", "shop:books::own")).matches(":3\\d{3}");
		assertThat(this.here.future("null", () -> done(null)).join()).isNull();
		assertThat(this.there.future("null", () -> done("other")).join()).isNull();
		assertThat(servers.get(0).execute("TTL", "shop:books::null")).isEqualTo(":-1");
		assertThat(this.here.future("nested", () -> this.here.future("nested", () -> done("inner"))).join())
			.isEqualTo("inner");
	}

	@Test
	void evictionCancelsTheLoad() {
		CompletableFuture<String> loading = this.here.mono("evicted", () -> this.slow).toFuture();
		this.cache.evictIfPresent("evicted");
		this.slow.complete("old");
		assertThat(loading.join()).isEqualTo("old");
		assertThat(this.cache.get("evicted")).isNull();
	}

	@Test
	void callerThatCancelsLeavesTheLoadToTheOthers() {
		CompletableFuture<String> loading = this.here.mono("left", () -> this.slow).toFuture();
		CompletableFuture<String> waiting = this.there.future("left", () -> done("second load"));
		loading.cancel(true);
		this.slow.complete("value");
		assertThat(waiting.join()).isEqualTo("value");
	}

	// https://github.com/jetlinks/jetlinks-core/pull/19
	@Test
	void loadThatHangsFreesTheKeyAfterItsCallerGaveUp() {
		this.here.future("hung", CompletableFuture::new).cancel(true);
		this.here.future("late", CompletableFuture::new).orTimeout(1, TimeUnit.MILLISECONDS);
		this.here.flux("many", CompletableFuture::new).subscribe().dispose();
		CompletableFuture<String> gate = new CompletableFuture<>();
		Mono<String> recursive = this.here.recursive("self", Mono.fromFuture(gate), this.here);
		gate.complete("open");
		recursive.timeout(Duration.ofMillis(1)).onErrorComplete().block();
		CompletableFuture<Boolean> started = new CompletableFuture<>();
		CompletableFuture<String> looping = onEventLoop(() -> this.here.future("looping", () -> {
			started.complete(true);
			return new CompletableFuture<>();
		}));
		started.join();
		looping.cancel(true);
		AsyncShardedOperations async = first.getBean(ShardedTemplate.class).async();
		CompletableFuture<Boolean> blocked = new CompletableFuture<>();
		CompletableFuture<String> loading = async.getOrLoad("blocked", String.class, Duration.ofHours(1), () -> {
			blocked.complete(true);
			return this.slow.join();
		});
		blocked.join();
		loading.orTimeout(1, TimeUnit.MILLISECONDS);
		assertThat(List.of("hung", "late", "many", "self", "looping"))
			.allSatisfy((key) -> assertThat(this.there.future(key, () -> done("next"))).as(key)
				.succeedsWithin(Duration.ofSeconds(10))
				.isEqualTo("next"));
		assertThat(async.getOrLoad("blocked", String.class, Duration.ofHours(1), () -> "next"))
			.succeedsWithin(Duration.ofSeconds(10))
			.isEqualTo("next");
		this.slow.complete("too late");
	}

	@Test
	void methodThatThrowsFailsItsCallerAsWithSpringsInterceptor() {
		CacheInterceptor interceptor = new CacheInterceptor();
		interceptor.setCacheOperationSource(new AnnotationCacheOperationSource());
		interceptor.setBeanFactory(first);
		interceptor.afterSingletonsInstantiated();
		ProxyFactory proxy = new ProxyFactory(new Books());
		proxy.addAdvice(interceptor);
		assertThat(failures(this.here)).isEqualTo(failures((Books) proxy.getProxy()));
	}

	private static List<String> failures(Books books) {
		Source source = () -> {
			throw new IllegalStateException("no such book");
		};
		return Stream.of(books.future("thrown", source), books.recursive("thrown too", null, books).toFuture())
			.map((result) -> result
				.handle((value, failure) -> Stream.iterate(failure, (ex) -> ex != null, Throwable::getCause)
					.map((ex) -> ex.getClass().getName())
					.toList()
					.toString())
				.join())
			.toList();
	}

	@Test
	void waiterThatTakesOverWithoutItsThreadLocalsStoresNothing() {
		CompletableFuture<String> loading = this.here.future("failed", () -> this.slow);
		CompletableFuture<String> near = this.here.future("failed", () -> done("near"));
		CompletableFuture<String> far = this.there.future("failed", () -> done("far"));
		this.slow.completeExceptionally(new IllegalStateException("no such book"));
		assertThatException().isThrownBy(loading::join).withMessageContaining("no such book");
		assertThat(near.join()).isEqualTo("near");
		assertThat(far.join()).isEqualTo("far");
		assertThat(this.cache.get("failed")).isNull();
	}

	@Test
	void waiterFromAnEventLoopTakesOverACancelledLoad() {
		this.here.future("cancelled", () -> this.slow);
		CompletableFuture<String> waiting = onEventLoop(
				() -> this.there.future("cancelled", () -> done("may block: " + !Schedulers.isInNonBlockingThread())));
		this.slow.cancel(true);
		assertThat(waiting.join()).isEqualTo("may block: true");
		assertThat(this.cache.get("cancelled", String.class)).isEqualTo("may block: true");
	}

	private static CompletableFuture<String> onEventLoop(Supplier<CompletableFuture<String>> call) {
		return Mono.fromSupplier(call).subscribeOn(Schedulers.parallel()).block();
	}

	private static CompletableFuture<String> done(String value) {
		return CompletableFuture.completedFuture(value);
	}

	interface Source extends Supplier<CompletableFuture<String>> {

	}

	static class Books {

		@Cacheable(cacheNames = "books", key = "#p0", sync = true)
		public CompletableFuture<String> future(String key, Source source) {
			return source.get();
		}

		@Cacheable(cacheNames = "books", key = "#p0", sync = true, cacheManager = "cacheManager")
		public Mono<String> mono(String key, Source source) {
			return Mono.fromFuture(source);
		}

		@Cacheable(cacheNames = "books", key = "#p0", sync = true)
		public Flux<String> flux(String key, Source source) {
			return Mono.fromFuture(source).flux();
		}

		@Cacheable(cacheNames = "books", key = "#p0", sync = true)
		public Mono<String> recursive(String key, Mono<String> gate, Books self) {
			return gate.flatMap((open) -> self.recursive(key, Mono.never(), self));
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableCaching(proxyTargetClass = true)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmSpringCacheAutoConfiguration.class,
			DataRedisAutoConfiguration.class, CacheAutoConfiguration.class })
	static class Application {

		@Bean
		Books books() {
			return new Books();
		}

		@Bean
		RedisCacheManagerBuilderCustomizer settings() {
			return (builder) -> builder.transactionAware()
				.cacheDefaults(builder.cacheDefaults()
					.entryTtl((key, value) -> (value instanceof String) ? Duration.ofHours(1) : Duration.ZERO));
		}

	}

}
