package dev.sm.internal.cache.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.cache.MigrationMode;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.PoolSettings.MigrationFence;
import dev.sm.internal.cache.RedisServers;
import dev.sm.storage.ReservedKeys;
import jakarta.servlet.http.Cookie;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import org.springframework.data.redis.connection.ReturnType;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.Cursor;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.core.ScanOptions;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.session.data.redis.RedisSessionRepository;
import org.springframework.session.web.http.SessionRepositoryFilter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/**
 * Spring Data Redis while a pool goes from three nodes to four and back.
 * {@code -Dsm.test.commands=100000} compares more commands.
 */
@Tag("full")
class ConnectionFactoryMigrationTests {

	@RegisterExtension
	static final RedisServers servers = new RedisServers(5);

	private final AtomicBoolean stop = new AtomicBoolean();

	private final AtomicInteger rounds = new AtomicInteger();

	// https://github.com/spring-projects/spring-data-redis/issues/1007
	@Test
	void everyReplyIsThatOfOneRedis() {
		int commands = Integer.getInteger("sm.test.commands", 4_000);
		long seed = Long.getLong("sm.test.seed", 1);
		Instances instances = new Instances(servers, 1, (pool) -> pool.migrationRate(100));
		LettuceConnectionFactory one = new LettuceConnectionFactory("127.0.0.1", servers.get(4).port());
		one.start();
		try {
			RandomCommands expected = new RandomCommands(one, seed);
			RandomCommands actual = new RandomCommands(instances.factory(0), seed);
			Runnable fifth = () -> compare(expected, actual, commands / 5);
			fifth.run();
			for (int nodes : new int[] { 4, 3 }) {
				instances.begin(nodes, MigrationMode.ACTIVE);
				fifth.run();
				while (!instances.tryToEnd()) {
					compare(expected, actual, 50);
				}
				fifth.run();
				assertThat(RedisServers.values(servers.get(3)) > 0).isEqualTo(nodes == 4);
			}
		}
		finally {
			one.destroy();
		}
	}

	private static void compare(RandomCommands expected, RandomCommands actual, int commands) {
		for (int i = 0; i < commands; i++) {
			assertThat(actual.next()).isEqualTo(expected.next());
		}
	}

	@Test
	void noUserIsLoggedOut() {
		Instances instances = new Instances(servers, 3, (pool) -> pool.migrationRate(200));
		List<SessionRepositoryFilter<?>> filters = IntStream.range(0, 3)
			.<SessionRepositoryFilter<?>>mapToObj((i) -> filter(instances, i))
			.toList();
		List<CompletableFuture<Integer>> browsers = start(3, (browser) -> {
			List<Cookie> users = new ArrayList<>();
			for (int round = 0; !this.stop.get(); round++) {
				Cookie anonymous = visit(filters.get(round % 3), null, null, null);
				users.add(visit(filters.get((round + 1) % 3), anonymous, null, "user" + round));
				int earlier = (round * 31) % users.size();
				visit(filters.get((round + 2) % 3), users.get(round), "user" + round, null);
				visit(filters.get(round % 3), users.get(earlier / 2), "user" + earlier / 2, null);
				this.rounds.incrementAndGet();
			}
			for (int i = 0; i < users.size(); i++) {
				visit(filters.get(i % 3), users.get(i), "user" + i, null);
			}
			return users.size();
		});

		for (int nodes : new int[] { 4, 3 }) {
			awaitRounds(browsers);
			instances.begin(nodes, MigrationMode.ACTIVE);
			instances.awaitPhase(MigrationPhase.RUN);
			awaitRounds(browsers);
			instances.end();
		}
		this.stop.set(true);

		int users = browsers.stream().mapToInt(CompletableFuture::join).sum();
		assertThat(instances.redis(0).keys("*")).hasSize(users);
	}

	private static SessionRepositoryFilter<?> filter(Instances instances, int instance) {
		RedisTemplate<String, Object> redis = new RedisTemplate<>();
		redis.setConnectionFactory(instances.factory(instance));
		redis.setKeySerializer(RedisSerializer.string());
		redis.setHashKeySerializer(RedisSerializer.string());
		redis.afterPropertiesSet();
		return new SessionRepositoryFilter<>(new RedisSessionRepository(redis));
	}

	/** A login changes the id of the session, as Spring Security does. */
	private static Cookie visit(SessionRepositoryFilter<?> filter, Cookie cookie, String expected, String login) {
		MockHttpServletRequest sent = new MockHttpServletRequest();
		if (cookie != null) {
			sent.setCookies(cookie);
		}
		MockHttpServletResponse response = new MockHttpServletResponse();
		try {
			filter.doFilter(sent, response, (request, unused) -> {
				HttpSession session = ((HttpServletRequest) request).getSession();
				assertThat(session.isNew()).isEqualTo(cookie == null);
				assertThat(session.getAttribute("user")).isEqualTo(expected);
				if (login != null) {
					((HttpServletRequest) request).changeSessionId();
					session.setAttribute("user", login);
				}
			});
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
		return response.getCookie("SESSION");
	}

	@ParameterizedTest
	@EnumSource
	void pipelinesOfSeveralInstancesKeepTheirOrderThroughAnAbort(MigrationFence fence) {
		Instances instances = new Instances(servers, 2, (pool) -> pool.migrationFence(fence));
		List<CompletableFuture<Integer>> writers = start(4, (writer) -> {
			StringRedisTemplate redis = instances.redis(writer % 2);
			int round = 0;
			for (; !this.stop.get(); round++) {
				List<Object> lengths = redis.executePipelined((RedisCallback<?>) (connection) -> {
					for (int i = 0; i < 24; i++) {
						connection.listCommands()
							.rPush(CommandArguments.bytes("{" + i / 2 + "}" + writer), CommandArguments.bytes("x"));
						connection.hashCommands()
							.hIncrBy(CommandArguments.bytes("{" + i / 2 + "}"), CommandArguments.bytes("n"), 1);
					}
					return null;
				});
				for (int i = 0; i < 24; i++) {
					assertThat(lengths.get(2 * i)).isEqualTo(2L * round + 1 + i % 2);
				}
				this.rounds.incrementAndGet();
			}
			return round;
		});

		instances.begin(4, MigrationMode.ACTIVE);
		instances.awaitPhase(MigrationPhase.RUN);
		awaitRounds(writers);
		assertThat(RedisServers.values(servers.get(3))).isPositive();
		instances.migrations().abort("p");
		instances.awaitPhase(MigrationPhase.STABLE);
		this.stop.set(true);

		String total = String.valueOf(2 * writers.stream().mapToInt(CompletableFuture::join).sum());
		StringRedisTemplate redis = instances.redis(0);
		assertThat(IntStream.range(0, 12).mapToObj((i) -> redis.opsForHash().get("{" + i + "}", "n")))
			.containsOnly(total);
	}

	private static List<CompletableFuture<Integer>> start(int threads, IntFunction<Integer> work) {
		return IntStream.range(0, threads)
			.mapToObj((i) -> CompletableFuture.supplyAsync(() -> work.apply(i), (task) -> new Thread(task).start()))
			.toList();
	}

	private void awaitRounds(List<CompletableFuture<Integer>> workers) {
		int goal = this.rounds.get() + 30;
		await().atMost(Duration.ofSeconds(60)).until(() -> {
			workers.forEach((worker) -> worker.getNow(0));
			return this.rounds.get() >= goal;
		});
	}

	@Test
	void scansFindKeysThatAreMarkedMeanwhileAndNotPromoted() {
		Instances instances = new Instances(servers, 1, UnaryOperator.identity());
		List<String> keys = IntStream.range(0, 1_000).mapToObj((i) -> "k" + i).toList();
		Set<String> first = keys.stream()
			.filter((key) -> instances.pool(0).nodeFor(key).equals("n0"))
			.collect(Collectors.toSet());
		List<String> moving = writeWhileMigrating(instances, keys).stream().filter(first::contains).toList();
		for (String key : moving) {
			servers.get(0).execute("SET", Instances.PREFIX + key, "v");
			servers.get(3).execute("RENAME", Instances.PREFIX + key, ReservedKeys.STAGE + instances.token(key));
		}
		// two pages: a quarter of the keys is in the second, with its mark in the first
		servers.get(0).execute("EVAL", "for i = 1, 1600 do redis.call('SET', 'other' .. i, '') end", "0");

		try (Stream<String> stream = instances.pool(0).scan("");
				Cursor<String> cursor = instances.redis(0).scan(ScanOptions.scanOptions().count(1_000).build())) {
			List<Iterator<String>> scans = List.of(stream.iterator(), cursor);
			assertThat(scans).allMatch(Iterator::hasNext);
			for (String key : moving) {
				servers.get(0).execute("DEL", Instances.PREFIX + key);
				servers.get(0).execute("SET", ReservedKeys.MOVED + Instances.PREFIX + key, instances.token(key));
			}

			for (Iterator<String> scan : scans) {
				Set<String> missing = new HashSet<>(keys);
				scan.forEachRemaining(missing::remove);
				assertThat(missing).isEmpty();
			}
		}
		assertThat(instances.redis(0).keys("k?")).containsExactlyInAnyOrderElementsOf(keys.subList(0, 10));
		assertThat(instances.redis(0).opsForValue().multiGet(moving)).containsOnly("v");
	}

	/** Begins a passive migration, and returns the keys that went to the new node. */
	private static List<String> writeWhileMigrating(Instances instances, List<String> keys) {
		instances.begin(4, MigrationMode.PASSIVE);
		instances.awaitPhase(MigrationPhase.RUN);
		await().until(() -> servers.get(3)
			.execute("EVAL", "return redis.call('HVALS', 'sm:node')[1]:find('RUN') or 0", "0")
			.matches(":[1-9].*"));
		instances.redis(0).opsForValue().multiSet(keys.stream().collect(Collectors.toMap((key) -> key, (key) -> "v")));
		return keys.stream()
			.filter((key) -> servers.get(3).execute("EXISTS", Instances.PREFIX + key).equals(":1"))
			.toList();
	}

	@Test
	void cursorsScriptsAndExpiriesOutliveAMove() {
		Instances instances = new Instances(servers, 1, UnaryOperator.identity());
		StringRedisTemplate redis = instances.redis(0);
		List<String> keys = IntStream.range(0, 200).mapToObj((i) -> "k" + i).toList();
		String moved = writeWhileMigrating(instances, keys).get(0);

		redis.delete(moved);
		redis.opsForSet().add(moved, keys.toArray(String[]::new));
		redis.expire(moved, Duration.ofHours(1));
		ScanOptions few = ScanOptions.scanOptions().count(10).build();
		try (Cursor<String> scan = redis.scan(few); Cursor<String> members = redis.opsForSet().scan(moved, few)) {
			Set<String> scanned = take(scan, 100);
			Set<String> seen = take(members, 100);
			instances.migrations().abort("p");
			instances.awaitPhase(MigrationPhase.STABLE);
			scan.forEachRemaining(scanned::add);
			members.forEachRemaining(seen::add);
			assertThat(scanned).containsExactlyInAnyOrderElementsOf(keys);
			assertThat(seen).containsExactlyInAnyOrderElementsOf(keys);
		}

		String digest = redis.execute((RedisCallback<String>) (connection) -> connection.scriptingCommands()
			.scriptLoad(CommandArguments.bytes("return redis.call('TTL', KEYS[1])")));
		instances.begin(4, MigrationMode.ACTIVE);
		instances.end();
		assertThat(redis.execute((RedisCallback<Long>) (connection) -> connection.scriptingCommands()
			.evalSha(digest, ReturnType.INTEGER, 1, CommandArguments.bytes(moved)))).isBetween(3_000L, 3_600L);
	}

	private static Set<String> take(Cursor<String> cursor, int count) {
		Set<String> taken = new HashSet<>();
		while (taken.size() < count) {
			taken.add(cursor.next());
		}
		return taken;
	}

}
