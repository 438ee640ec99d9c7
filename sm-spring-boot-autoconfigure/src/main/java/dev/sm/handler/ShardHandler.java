package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.core.annotation.AliasFor;
import org.springframework.stereotype.Component;

/**
 * Annotation for a bean that handles the shards of a service. sm calls its methods with
 * {@link OnShardPrepare}, {@link OnShardAdd}, {@link OnShardDrop} and {@link OnShardLoad}
 * when ownership changes. Calls for one shard are ordered and never overlap; calls for
 * different shards run in parallel, on other threads than those of requests.
 * <p>
 * Found by component scanning; {@link #value()} is the service, not a bean name.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Component
public @interface ShardHandler {

	/**
	 * Alias for {@link #service()}.
	 * @return the name of the service
	 */
	@AliasFor("service")
	String value() default "";

	/**
	 * Returns the service whose shards this bean handles; {@code sm.service} by default.
	 * @return the name of the service
	 */
	@AliasFor("value")
	String service() default "";

}
