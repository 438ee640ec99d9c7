package dev.sm.internal.coordination.redis;

import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import dev.sm.internal.coordination.polling.PollingBackend.SessionState;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/** A Redis that has lost keys, went back in time, or is a copy of another. */
@Tag("full")
@ExtendWith(OutputCaptureExtension.class)
class LostAndCopiedDataTests {

	private static final Duration TTL = Duration.ofMinutes(1);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private static final String PREFIX = "shop:sm:{coordination}:";

	private final RedisServerFixture server = RedisServerFixture.start();

	private final RedisCoordinationStore store = open();

	@AfterEach
	void close() {
		this.store.close();
		this.server.close();
	}

	@Test
	void lossOfAnyKeyIsALossOfAll(CapturedOutput output) {
		for (String name : List.of("head", "values", "bound", "sessions", "index", "changed", "removed")) {
			Session session = join(this.store.openSession(TTL));
			long before = put("/k");
			assertThat(this.server.execute("DEL", PREFIX + name)).isEqualTo(":1");
			assertThatThrownBy(() -> join(session.renew())).hasCauseInstanceOf(SessionLostException.class);
			assertThat(join(this.store.get("/k"))).isNull();
			assertThat(put("/k")).isGreaterThan(before);
			eventually().until(() -> output.getAll().contains("[" + PREFIX + name + "]"));
		}
		this.server.execute("COPY", PREFIX + "values", "backup");
		put("/later");
		this.server.execute("COPY", "backup", PREFIX + "values", "REPLACE");
		assertThat(join(this.store.get("/k"))).isNull();
	}

	@Test
	void instanceThatStartsAfterALossWaitsForTheLostSessions() {
		Session session = join(this.store.openSession(TTL));
		this.server.execute("FLUSHALL");
		assertThatThrownBy(() -> join(session.renew())).hasCauseInstanceOf(SessionLostException.class);
		eventually().until(() -> this.server.execute("HLEN", PREFIX + "sessions").equals(":2"));
		try (RedisCoordinationStore late = open()) {
			assertThatThrownBy(() -> join(late.openSession(TTL))).hasMessageContaining("has lost its data");
		}
	}

	@Test
	void restoredStoreEndsTheSessionsThatSawLaterWrites(CapturedOutput output) {
		Session session = join(this.store.openSession(TTL));
		put("/old");
		this.server.execute("SAVE");
		join(session.renew());
		put("/lost");
		this.server.restart();
		try (RedisCoordinationStore other = open()) {
			// its jump makes the revision higher than the lost one
			join(other.commit(Transaction.builder().put("/other", "v").build()));
		}
		assertThatThrownBy(() -> join(this.store.list("/old"))).hasMessageContaining("went back in time");
		assertThatThrownBy(() -> join(session.renew())).hasCauseInstanceOf(SessionLostException.class);
		assertThat(join(this.store.list("/old")).entries()).hasSize(1);
		assertThat(output).contains("went back in time");
	}

	@Test
	void sessionThatWasReadAfterARestartNeedsNoSecondTtl() {
		Deadline deadline = new Deadline() {

			@Override
			public Duration left() {
				return TIMEOUT;
			}

			@Override
			public boolean backOff() {
				Thread.yield();
				return true;
			}

		};
		try (RedisBackend backend = new RedisBackend(new OwnConnection(factory(), TIMEOUT), "/other")) {
			backend.openSession("crashed", TTL, deadline);
			SessionState before = backend.sessions(deadline).get(0);
			this.server.execute("SAVE");
			this.server.restart();
			SessionState after = backend.sessions(deadline).get(0);
			backend.expireSession(before, deadline);
			assertThat(backend.sessions(deadline)).containsExactly(after);
			backend.expireSession(after, deadline);
			assertThat(backend.sessions(deadline)).isEmpty();
		}
	}

	@Test
	void addressesCountInTheOriginalAndNotInACopy() {
		instance("first", this.server).run((first) -> {
			first.getBean(ShardRouter.class).isOwner("key");
			eventually().until(() -> first.getBean(ShardRouter.class).ownerOfKey("key").isPresent());
			this.server.execute("SAVE");
			try (RedisServerFixture copy = RedisServerFixture.start()) {
				Files.copy(this.server.directory().resolve("dump.rdb"), copy.directory().resolve("dump.rdb"));
				copy.restart();
				instance("staging", copy).run((staging) -> instance("second", this.server).run((second) -> {
					// long before the next regular renewal
					eventually().until(() -> addresses(second.getBean(ShardManager.class)).contains("http://first:80"));
					ShardRouter router = staging.getBean(ShardRouter.class);
					eventually().until(() -> router.ownerOfKey("key").isPresent());
					assertThat(router.ownerOfKey("key").orElseThrow().address()).isNull();
				}));
			}
		});
	}

	private static List<String> addresses(ShardManager manager) {
		return manager.describe().participants().stream().map(ParticipantInfo::address).map(String::valueOf).toList();
	}

	private static ApplicationContextRunner instance(String id, RedisServerFixture server) {
		return new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(DataRedisAutoConfiguration.class, SmAutoConfiguration.class))
			.withPropertyValues("sm.coordination.type=redis", "sm.coordination.session-ttl=5m", "sm.service=shop",
					"sm.shards.count=2", "sm.participant.id=" + id, "sm.participant.address=http://" + id + ":80",
					"spring.lifecycle.timeout-per-shutdown-phase=1s", "spring.data.redis.host=127.0.0.1",
					"spring.data.redis.port=" + server.port());
	}

	private LettuceConnectionFactory factory() {
		return new LettuceConnectionFactory("127.0.0.1", this.server.port());
	}

	private RedisCoordinationStore open() {
		return new RedisCoordinationStore(factory(), "/shop/sm", TIMEOUT);
	}

	private long put(String key) {
		return join(this.store.commit(Transaction.builder().put(key, "v").build())).revision();
	}

	private static ConditionFactory eventually() {
		return Awaitility.await().atMost(Duration.ofSeconds(20)).pollInterval(Duration.ofMillis(20));
	}

	private static <T> T join(CompletionStage<T> stage) {
		return stage.toCompletableFuture().join();
	}

}
