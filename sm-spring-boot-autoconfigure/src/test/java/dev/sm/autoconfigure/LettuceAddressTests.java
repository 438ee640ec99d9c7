package dev.sm.autoconfigure;

import io.lettuce.core.ReadFrom;
import org.junit.jupiter.api.Test;

import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.mock.env.MockEnvironment;

import static org.assertj.core.api.Assertions.assertThat;

class LettuceAddressTests {

	private static final LettuceClientConfiguration FROM_REPLICA = LettuceClientConfiguration.builder()
		.readFrom(ReadFrom.REPLICA)
		.build();

	private final MockEnvironment environment = new MockEnvironment();

	@Test
	void factoryThatShowsItsServerIsUsedAsItIs() {
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("elsewhere", 7000);
		server.setPassword("secret");
		LettuceConnectionFactory factory = new LettuceConnectionFactory(server, FROM_REPLICA);
		assertThat(LettuceAddress.withExplicitAddress(factory, this.environment)).isSameAs(factory);
	}

	@Test
	void factoryFromAUrlLeadsToItsServer() {
		LettuceConnectionFactory factory = new LettuceConnectionFactory(
				LettuceConnectionFactory.createRedisConfiguration("redis://:secret@elsewhere:7000/3"));
		LettuceConnectionFactory explicit = (LettuceConnectionFactory) LettuceAddress.withExplicitAddress(factory,
				this.environment);
		assertThat(explicit.getStandaloneConfiguration()).extracting("hostName", "port", "database", "password")
			.containsExactly("elsewhere", 7000, 3, RedisPassword.of("secret"));
	}

	@Test
	void staticReplicasAreNotTakenForTheLocalHost() {
		LettuceConnectionFactory factory = new LettuceConnectionFactory(
				new RedisStaticMasterReplicaConfiguration("elsewhere", 7000), FROM_REPLICA);
		assertThat(LettuceAddress.withExplicitAddress(factory, this.environment)).isNull();
	}

}
