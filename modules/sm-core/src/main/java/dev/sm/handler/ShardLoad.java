package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method of a {@link ShardHandler} that returns the current load of a shard,
 * such as its requests per second. sm calls it every 10 seconds, and moves shards so that
 * the instances have similar loads. The result is a number, 0 or more, in any unit that
 * is the same for all shards of the service. sm averages it over time
 * ({@code sm.balance.load-half-life}), so the method need not. It may run at the same
 * time as other methods for the shard, even the {@link OnShardDrop} method.
 * <p>
 * The method may take the {@link dev.sm.shard.Shard}, or the shard's id as a
 * {@code String}, {@code long} or {@code UUID}. It must not be private.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface ShardLoad {

}
