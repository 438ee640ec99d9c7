package dev.sm.internal.coordination.redis;

import java.time.Duration;

import dev.sm.coordination.CoordinationStore;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.testkit.CoordinationStoreContractTests;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

@Tag("full")
class RedisCoordinationStoreContractTests extends CoordinationStoreContractTests {

	private static RedisServerFixture server;

	private static LettuceConnectionFactory factory;

	@BeforeAll
	static void startServer() {
		server = RedisServerFixture.start();
		factory = new LettuceConnectionFactory("127.0.0.1", server.port());
		factory.afterPropertiesSet();
		factory.start();
	}

	@AfterAll
	static void stopServer() {
		if (server != null) {
			factory.destroy();
			server.close();
		}
	}

	@Override
	protected CoordinationStore open() {
		return new RedisCoordinationStore(factory, "/sm", Duration.ofSeconds(5));
	}

}
