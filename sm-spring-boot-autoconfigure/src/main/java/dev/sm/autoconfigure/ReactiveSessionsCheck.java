package dev.sm.autoconfigure;

import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.internal.start.StartFailureException;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.ReactiveRedisConnectionFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.util.ClassUtils;

/**
 * Check that a {@link ShardedRedisConnectionFactory} does not take Redis away from the
 * sessions of WebFlux. Boot creates no factory beside it, and without a reactive factory
 * it keeps sessions in memory and says nothing.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
@ConditionalOnClass(name = "org.springframework.session.data.redis.ReactiveRedisSessionRepository")
class ReactiveSessionsCheck {

	private static final String REPOSITORY = "org.springframework.session.ReactiveSessionRepository";

	@Bean
	SmartInitializingSingleton smReactiveSessionsCheck(ApplicationContext context) {
		return () -> {
			Class<?> repository = ClassUtils.resolveClassName(REPOSITORY, context.getClassLoader());
			if (context.getBeanNamesForType(repository).length == 0
					&& context.getBeanNamesForType(ReactiveRedisConnectionFactory.class).length == 0
					&& context.getBeanProvider(RedisConnectionFactory.class)
						.stream()
						.anyMatch(ShardedRedisConnectionFactory.class::isInstance)) {
				throw new StartFailureException(
						"Spring Session would keep the sessions of WebFlux in memory, not in Redis: the"
								+ " ShardedRedisConnectionFactory bean is not reactive, and Boot creates no factory beside it.",
						"Declare a LettuceConnectionFactory bean for the sessions, and mark the"
								+ " ShardedRedisConnectionFactory as @Primary.");
			}
		};
	}

}
