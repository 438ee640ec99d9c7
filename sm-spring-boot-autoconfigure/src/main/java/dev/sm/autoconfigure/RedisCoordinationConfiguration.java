package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.redis.RedisCoordinationStore;
import dev.sm.internal.start.StartFailureException;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.util.ClassUtils;

/** Configuration of coordination through a Redis primary. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnCoordination(CoordinationType.REDIS)
@ConditionalOnClass(name = "org.springframework.data.redis.connection.RedisConnectionFactory")
@ConditionalOnMissingBean(CoordinationStore.class)
class RedisCoordinationConfiguration {

	@Bean(destroyMethod = "close")
	RedisCoordinationStore smCoordinationStore(SmProperties properties, ConfigurableListableBeanFactory beans,
			Environment environment) {
		RedisConnectionFactory redis = ServerConnectionFactory.find(beans);
		if (redis == null) {
			throw new StartFailureException(
					"Coordination is 'redis', and the application has no single or primary RedisConnectionFactory.",
					"Add org.springframework.boot:spring-boot-starter-data-redis, or mark one connection factory as @Primary."
							+ " A ShardedRedisConnectionFactory does not count: declare a LettuceConnectionFactory bean beside it.");
		}
		if (ClassUtils.isPresent("io.lettuce.core.RedisClient", beans.getBeanClassLoader())) {
			redis = LettuceCertificates.reloading(LettuceAddress.withExplicitAddress(redis, environment), beans,
					environment);
		}
		if (redis == null) {
			throw new StartFailureException(
					"Coordination is 'redis', but the connection factory does not show its primary. It has static replicas, or reads from those of localhost:6379.",
					"Configure the address of the primary, Sentinel or Cluster instead.");
		}
		return new RedisCoordinationStore(redis, properties.coordination().prefix(),
				RequestTimeout.of(properties.coordination().sessionTtl()));
	}

}
