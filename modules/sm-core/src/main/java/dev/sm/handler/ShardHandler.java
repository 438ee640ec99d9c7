package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.core.annotation.AliasFor;
import org.springframework.stereotype.Component;

/**
 * Marks a bean that starts and stops the work for shards. A <em>shard</em> is a piece of
 * work, such as one device or a part of all users, which one instance of the application
 * owns at a time. A <em>service</em> is a named set of shards. It has a fixed number of
 * them, unless you name them with {@link ShardIds}.
 *
 * <pre>
 * &#64;ShardHandler
 * class Worker {
 *
 *     &#64;OnShardAdd
 *     void start(Shard shard) { ... }
 *
 *     &#64;OnShardDrop
 *     void stop(Shard shard) { ... }
 *
 * }
 * </pre>
 *
 * sm calls the {@link OnShardAdd} method when this instance gains a shard, and the
 * {@link OnShardDrop} method when it loses it. {@link OnShardPrepare} can get a shard
 * ready beforehand. These calls never overlap for one shard. Those for different shards
 * run in parallel, on threads of sm. A {@link ShardLoad} method tells sm how busy each
 * shard is.
 * <p>
 * Component scanning finds a class with this annotation. If a {@code @Bean} method
 * creates the bean, annotate that method and not the class, so that its conditions apply.
 * {@link #value()} names the service, and not the bean.
 */
@Target({ ElementType.TYPE, ElementType.METHOD })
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
	 * The service whose shards this bean handles. The default is the application's own,
	 * which the property {@code sm.service} names. Any other service needs a
	 * {@link ShardIds} method, or a number of fixed shards in
	 * {@code sm.shards.services.NAME.count}.
	 * @return the name of the service
	 */
	@AliasFor("value")
	String service() default "";

}
