package dev.sm.autoconfigure;

import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.near.CaffeineNearCaching;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configuration of near caches. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = "com.github.benmanes.caffeine.cache.Caffeine")
class NearCacheConfiguration {

	@Bean
	@ConditionalOnMissingBean
	NearCache.Factory nearCaching() {
		return CaffeineNearCaching::new;
	}

}
