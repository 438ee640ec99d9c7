package dev.sm.autoconfigure;

import java.io.Serializable;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.cache.SwitchedNodes;
import dev.sm.internal.start.StartFailureException;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.boot.cache.autoconfigure.metrics.CacheMetricsAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.CacheErrorHandler;
import org.springframework.cache.interceptor.LoggingCacheErrorHandler;
import org.springframework.cache.support.NoOpCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheManager.RedisCacheManagerBuilder;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.cache.ResetStrategy;
import org.springframework.data.redis.serializer.JacksonJsonRedisSerializer;
import org.springframework.data.redis.serializer.RedisSerializationContext.SerializationPair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class SpringCacheTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmSpringCacheAutoConfiguration.class,
				DataRedisAutoConfiguration.class, CacheAutoConfiguration.class, CacheMetricsAutoConfiguration.class));

	private final ApplicationContextRunner caching = this.runner.withUserConfiguration(Books.class)
		.withPropertyValues("sm.cache.spring.enabled=true");

	@Test
	void cachesResultsAsBootConfiguresIt() {
		this.caching.withBean(SimpleMeterRegistry.class)
			// Boot prefers a Cache bean to Redis
			.withBean(ConcurrentMapCache.class, () -> new ConcurrentMapCache("other"))
			.withBean(RedisCacheManagerBuilderCustomizer.class, () -> RedisCacheManagerBuilder::transactionAware)
			.withPropertyValues("spring.cache.redis.key-prefix=shop:", "spring.cache.cache-names=books",
					"spring.cache.redis.enable-statistics=true")
			.run((context) -> {
				Library library = context.getBean(Library.class);
				assertThat(library.book("1")).isEqualTo(library.book("1"));
				assertThat(library.synchronously("1")).isEqualTo(library.synchronously("1"));
				assertThat(library.later("1").join()).isEqualTo(library.later("1").join());
				assertThat(library.missing("1")).isNull();
				assertThat(library.missing("1")).isNull();
				assertThat(library.calls()).isEqualTo(4);
				assertThat(context.getBean(ShardedTemplate.class).scan("")).containsExactlyInAnyOrder("shop:books::1",
						"shop:synchronous::1", "shop:later::1", "shop:missing::1");
				library.forget("1");
				library.book("1");
				assertThat(library.calls()).isEqualTo(6);
				assertThat(context.getBean(CacheManager.class).getCache("books"))
					.isInstanceOf(TransactionAwareCacheDecorator.class);
				assertThat(context.getBean(MeterRegistry.class).get("cache.puts").functionCounter().count())
					.isEqualTo(2);
			});
	}

	@Test
	@Tag("full")
	void eachCacheHasItsPoolOfAnyKind() {
		this.runner.withUserConfiguration(Books.class)
			.withPropertyValues("sm.cache.pools.database.nodes.n1.url=jdbc:h2:mem:spring-caches",
					"sm.cache.pools.database.key-prefix=shop:", "sm.cache.pools.replicas.type=replicated",
					"sm.cache.pools.replicas.write=all", "sm.cache.pools.replicas.nodes.n1.url=memory:",
					"sm.cache.pools.replicas.nodes.n2.url=memory:", "sm.cache.spring.pool=database",
					"sm.cache.caches.replicas.pool=replicas")
			.run((context) -> {
				String key = "k".repeat(70_000);
				for (String name : List.of("database", "replicas")) {
					Cache cache = context.getBean(CacheManager.class).getCache(name);
					assertThat(cache.putIfAbsent(key + 1, "one")).isNull();
					assertThat(cache.putIfAbsent(key + 1, "other").get()).isEqualTo("one");
					assertThat(cache.get(key + 2, () -> "two")).isEqualTo("two");
					assertThat(context.getBean(ShardedTemplates.class).get(name).scan("").distinct()).hasSize(2);
					assertThat(cache.evictIfPresent(key + 1)).isTrue();
					assertThat(cache.get(key + 2, String.class)).isEqualTo("two");
					assertThat(cache.invalidate()).isTrue();
					assertThat(cache.get(key + 2)).isNull();
				}
			});
	}

	@Test
	void cacheFindsItsPoolUnderTheSpellingOfAVariable() {
		this.caching
			.withPropertyValues("sm.cache.pools.default.nodes.n1.url=memory:",
					"sm.cache.pools.other.nodes.n1.url=memory:", "sm.cache.caches.pricelist.pool=other")
			.run((context) -> {
				context.getBean(CacheManager.class).getCache("priceList").put("tea", "3");
				assertThat(context.getBean(ShardedTemplates.class).get("other").scan(""))
					.containsExactly("priceList::tea");
			});
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void settingsThatDoNotApplyToSpringsCachesAreReported(CapturedOutput output) {
		this.caching
			.withPropertyValues("sm.cache.pools.p.nodes.n1.url=memory:", "sm.cache.pools.p.values.compress-above=1KB",
					"sm.cache.pools.p.load.negative-ttl=1s")
			.run((context) -> assertThat(output).contains("compress-above' applies only",
					"negative-ttl' applies only"));
	}

	@Test
	void valueThatIsNotSerializableCanBeJson() {
		record Note(String text) {
		}
		RedisCacheManagerBuilderCustomizer json = (builder) -> builder
			.withCacheConfiguration("notes", builder.cacheDefaults()
				.serializeValuesWith(SerializationPair.fromSerializer(new JacksonJsonRedisSerializer<>(Note.class))));
		this.caching.withBean(RedisCacheManagerBuilderCustomizer.class, () -> json).run((context) -> {
			Cache notes = context.getBean(CacheManager.class).getCache("notes");
			notes.put("1", new Note("a"));
			notes.put("2", null);
			assertThat(notes.get("1").get()).isEqualTo(new Note("a"));
			assertThat(notes.get("2").get()).isNull();
			assertThat(context.getBean(ShardedTemplate.class).scan("")).containsOnly("notes::1", "notes::2");
		});
	}

	@Test
	void cachesPublishers() {
		this.caching.run((context) -> {
			Library library = context.getBean(Library.class);
			assertThat(library.mono("1").block()).isEqualTo(library.mono("1").block());
			assertThat(library.flux("1").collectList().block()).isEqualTo(library.flux("1").collectList().block());
			assertThat(library.calls()).isEqualTo(2);
		});
	}

	@Test
	void failedNodeFailsTheCall() {
		SwitchedNodes nodes = new SwitchedNodes();
		cachingOn(nodes).run((context) -> {
			nodes.down.add("n1");
			assertThatExceptionOfType(DataAccessException.class)
				.isThrownBy(() -> context.getBean(Library.class).book("1"));
		});
	}

	@Test
	void errorHandlerTurnsAFailedNodeIntoAMiss() {
		SwitchedNodes nodes = new SwitchedNodes();
		cachingOn(nodes).withBean(CachingConfigurer.class, () -> new CachingConfigurer() {
			@Override
			public CacheErrorHandler errorHandler() {
				return new LoggingCacheErrorHandler();
			}
		}).run((context) -> {
			Library library = context.getBean(Library.class);
			assertThat(library.during("1", () -> nodes.down.add("n1")).call()).isEqualTo(2);
			assertThat(library.book("1").call()).isEqualTo(3);
			assertThat(library.synchronously("1").call()).isEqualTo(4);
		});
	}

	private ApplicationContextRunner cachingOn(SwitchedNodes nodes) {
		return this.caching.withBean(SwitchedNodes.class, () -> nodes)
			.withPropertyValues("sm.cache.pools.default.nodes.n1.url=switched:");
	}

	@Test
	void resetByFlushDbThrows() {
		this.caching
			.withBean(RedisCacheManagerBuilderCustomizer.class,
					() -> (builder) -> builder.withResetCachesStrategy(ResetStrategy.flushDb()))
			.run((context) -> assertThatExceptionOfType(UnsupportedOperationException.class)
				.isThrownBy(context.getBean(CacheManager.class)::resetCaches));
	}

	@Test
	void servesAManagerOfTheApplication() {
		this.caching.withUserConfiguration(OwnManager.class).run((context) -> {
			context.getBean(Library.class).book("1");
			assertThat(context.getBean(ShardedTemplate.class).scan("")).containsExactly("books::1");
		});
	}

	@Test
	@Tag("full")
	void canBeSwitchedOff() {
		this.runner.withUserConfiguration(Books.class)
			.run((context) -> assertThat(context).doesNotHaveBean(RedisCacheWriter.class));
		this.caching.withPropertyValues("sm.enabled=false")
			.run((context) -> assertThat(context).doesNotHaveBean(RedisCacheWriter.class));
		this.caching.withPropertyValues("spring.cache.type=none")
			.run((context) -> assertThat(context).getBean(CacheManager.class).isInstanceOf(NoOpCacheManager.class));
	}

	@Test
	@Tag("full")
	void refusesToBeWithoutEffect() {
		ApplicationContextRunner withoutBoot = new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmSpringCacheAutoConfiguration.class))
			.withPropertyValues("sm.cache.spring.enabled=true");
		refuses(withoutBoot, "@EnableCaching");
		refuses(withoutBoot.withUserConfiguration(Books.class), "DataRedisAutoConfiguration");
		refuses(withoutBoot.withClassLoader(new FilteredClassLoader("org.springframework.boot.cache")),
				"spring-boot-starter-cache");
		refuses(withoutBoot.withClassLoader(
				new FilteredClassLoader("org.springframework.boot.data.redis", "org.springframework.data.redis")),
				"spring-boot-starter-data-redis");
		refuses(this.caching.withPropertyValues("spring.cache.type=caffeine"), "Remove 'spring.cache.type'");
		refuses(this.caching.withBean(ConcurrentMapCacheManager.class), "RedisCacheManager.builder(writer)");
		refuses(this.caching.withPropertyValues("sm.cache.caches.books.pool=b"), "the name of a pool: default");
	}

	private static void refuses(ApplicationContextRunner runner, String advice) {
		runner.run((context) -> {
			assertThat(context).hasFailed();
			assertThat(NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure())).isInstanceOfSatisfying(
					StartFailureException.class, (failure) -> assertThat(failure.getAction()).contains(advice));
		});
	}

	@Configuration(proxyBeanMethods = false)
	static class OwnManager {

		@Bean
		CacheManager cacheManager(RedisCacheWriter writer) {
			return RedisCacheManager.builder(writer).build();
		}

	}

	record Book(String isbn, int call) implements Serializable {

	}

	static class Library {

		private final AtomicInteger calls = new AtomicInteger();

		int calls() {
			return this.calls.get();
		}

		@Cacheable("books")
		public Book book(String isbn) {
			return new Book(isbn, this.calls.incrementAndGet());
		}

		@Cacheable(cacheNames = "synchronous", sync = true)
		public Book synchronously(String isbn) {
			return new Book(isbn, this.calls.incrementAndGet());
		}

		@Cacheable(cacheNames = "later", sync = true)
		public CompletableFuture<Book> later(String isbn) {
			return CompletableFuture.completedFuture(new Book(isbn, this.calls.incrementAndGet()));
		}

		@Cacheable(cacheNames = "during", key = "#p0", sync = true)
		public Book during(String isbn, Runnable event) {
			event.run();
			return new Book(isbn, this.calls.incrementAndGet());
		}

		@Cacheable("mono")
		public Mono<Book> mono(String isbn) {
			return Mono.just(new Book(isbn, this.calls.incrementAndGet()));
		}

		@Cacheable("flux")
		public Flux<Book> flux(String isbn) {
			return Flux.just(new Book(isbn, this.calls.incrementAndGet()));
		}

		@Cacheable("missing")
		public Book missing(String isbn) {
			this.calls.incrementAndGet();
			return null;
		}

		@CacheEvict("books")
		public void forget(String isbn) {
			this.calls.incrementAndGet();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableCaching(proxyTargetClass = true)
	static class Books {

		@Bean
		Library library() {
			return new Library();
		}

	}

}
