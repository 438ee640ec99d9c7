package dev.sm.benchmarks.cache;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmSpringCacheAutoConfiguration;
import dev.sm.benchmarks.migration.Servers;
import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.cache.ShardedTemplate;

import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.core.StringRedisTemplate;

/**
 * Time of a cached call and of {@code RedisTemplate}'s commands, on a pool of three Redis
 * servers and on one Redis. One thread calls both in short turns. The argument is the
 * number of turns, each of 0.3 seconds in all.
 */
public final class SpringOnAPool {

	private static final List<String> KEYS = IntStream.range(0, 1_000).mapToObj((i) -> "book:" + i).toList();

	private static final String VALUE = "x".repeat(100);

	private static final long TURN_NANOS = 50_000_000;

	private SpringOnAPool() {
	}

	public static void main(String[] arguments) {
		int turns = (arguments.length > 0) ? Integer.parseInt(arguments[0]) : 120;
		try (Servers servers = new Servers();
				ConfigurableApplicationContext one = start(OneRedis.class, "spring.cache.type=redis",
						"spring.data.redis.host=127.0.0.1", "spring.data.redis.port=" + servers.redis());
				ConfigurableApplicationContext pool = start(Pool.class, "sm.service=speed",
						"sm.participant.enabled=false", "sm.cache.spring.enabled=true", node("a", servers),
						node("b", servers), node("c", servers))) {
			Map<String, Consumer<String>> onOne = calls(one);
			Map<String, Consumer<String>> onPool = calls(pool);
			Map<String, List<double[]>> times = new LinkedHashMap<>();
			for (int turn = 0; turn < turns; turn++) {
				for (String call : onOne.keySet()) {
					double[] pair = new double[2];
					for (int side : new int[] { turn % 2, 1 - turn % 2 }) {
						pair[side] = micros(Objects.requireNonNull(((side == 0) ? onOne : onPool).get(call)));
					}
					times.computeIfAbsent(call, (first) -> new ArrayList<>()).add(pair);
				}
			}
			System.out.printf("%-18s %12s %12s %6s%n", "median of turns", "one Redis", "pool", "ratio");
			// the first third warms up
			times.forEach((call, pairs) -> print(call, pairs.subList(turns / 3, turns)));
		}
	}

	private static String node(String id, Servers servers) {
		return "sm.cache.pools.default.nodes." + id + ".url=redis://127.0.0.1:" + servers.redis();
	}

	private static ConfigurableApplicationContext start(Class<?> configuration, String... properties) {
		return new SpringApplicationBuilder(configuration, Books.class).web(WebApplicationType.NONE)
			.bannerMode(Banner.Mode.OFF)
			.properties("logging.level.root=error")
			.properties(properties)
			.run();
	}

	private static Map<String, Consumer<String>> calls(ConfigurableApplicationContext context) {
		Books books = context.getBean(Books.class);
		StringRedisTemplate redis = context.getBean(StringRedisTemplate.class);
		Map<String, Consumer<String>> calls = new LinkedHashMap<>();
		calls.put("@Cacheable hit", books::find);
		calls.put("RedisTemplate SET", (key) -> redis.opsForValue().set(key, VALUE));
		calls.put("RedisTemplate GET", (key) -> redis.opsForValue().get(key));
		calls.values().forEach(KEYS::forEach);
		return calls;
	}

	private static double micros(Consumer<String> call) {
		long start = System.nanoTime();
		int count = 0;
		while (System.nanoTime() - start < TURN_NANOS) {
			call.accept(KEYS.get(count++ % KEYS.size()));
		}
		return (System.nanoTime() - start) / 1_000.0 / count;
	}

	private static void print(String call, List<double[]> pairs) {
		System.out.printf("%-18s %9.1f us %9.1f us %6.2f%n", call,
				median(pairs.stream().mapToDouble((pair) -> pair[0]).toArray()),
				median(pairs.stream().mapToDouble((pair) -> pair[1]).toArray()),
				median(pairs.stream().mapToDouble((pair) -> pair[1] / pair[0]).toArray()));
	}

	private static double median(double[] values) {
		Arrays.sort(values);
		return values[values.length / 2];
	}

	static class Books {

		@Cacheable("books")
		public String find(String key) {
			return VALUE;
		}

	}

	@EnableCaching
	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, CacheAutoConfiguration.class })
	static class OneRedis {

	}

	@EnableCaching
	@ImportAutoConfiguration({ DataRedisAutoConfiguration.class, CacheAutoConfiguration.class,
			SmAutoConfiguration.class, SmSpringCacheAutoConfiguration.class })
	static class Pool {

		@Bean
		ShardedRedisConnectionFactory redisConnectionFactory(ShardedTemplate pool) {
			return new ShardedRedisConnectionFactory(pool);
		}

	}

}
