package dev.sm.internal.storage.redis;

import java.lang.reflect.Field;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Utility that detects connection factories with a fixed primary and replicas. The public
 * methods of such a factory do not return its address. It seems to use the local host, so
 * a node created from it would silently use another server.
 */
final class StaticReplicas {

	private static final Logger logger = LoggerFactory.getLogger(StaticReplicas.class);

	private StaticReplicas() {
	}

	static boolean configured(LettuceConnectionFactory factory) {
		return configuration(factory) instanceof RedisStaticMasterReplicaConfiguration;
	}

	/** Returns what the factory was created with, which its getters may not show. */
	static @Nullable Object configuration(LettuceConnectionFactory factory) {
		try {
			Field configuration = LettuceConnectionFactory.class.getDeclaredField("configuration");
			configuration.setAccessible(true);
			return configuration.get(factory);
		}
		catch (ReflectiveOperationException | RuntimeException ex) {
			logger.debug("Cannot determine whether a connection factory has fixed replicas", ex);
			return null;
		}
	}

}
