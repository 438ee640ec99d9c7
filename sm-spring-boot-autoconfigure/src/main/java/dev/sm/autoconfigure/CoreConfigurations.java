package dev.sm.autoconfigure;

import org.springframework.context.annotation.ImportSelector;
import org.springframework.core.type.AnnotationMetadata;

/**
 * Selector of the configurations for coordination, ownership and the cache, in the order
 * in which they apply. It gives their names, so that Boot skips those with a missing
 * library without reading them.
 */
final class CoreConfigurations implements ImportSelector {

	private static final String COORDINATION = "dev.sm.autoconfigure.coordination.";

	private static final String OWNERSHIP = "dev.sm.autoconfigure.ownership.";

	private static final String CACHE = "dev.sm.autoconfigure.cache.";

	@Override
	public String[] selectImports(AnnotationMetadata importing) {
		return new String[] { COORDINATION + "LocalCoordinationConfiguration",
				COORDINATION + "JdbcCoordinationConfiguration", COORDINATION + "RedisCoordinationConfiguration",
				COORDINATION + "EtcdCoordinationConfiguration", COORDINATION + "ConsulCoordinationConfiguration",
				COORDINATION + "RaftCoordinationConfiguration", OWNERSHIP + "OwnershipConfiguration",
				CACHE + "JsonCodecConfiguration", CACHE + "NearCacheConfiguration", CACHE + "RedisNodesConfiguration",
				CACHE + "JdbcNodesConfiguration", CACHE + "CacheConfiguration", CACHE + "PoolRefreshConfiguration" };
	}

}
