package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method of a {@link ShardHandler} that sm calls when this instance stops
 * owning a shard, and after an {@link OnShardAdd} method has thrown. All work for the
 * shard must end before it returns. An exception is logged, and the shard counts as
 * dropped.
 * <p>
 * The method may take the {@link dev.sm.shard.Shard}, or the shard's id as a
 * {@code String}, {@code long} or {@code UUID}. It must not be private. It returns
 * nothing: keep what the next owner needs in a {@code KeyedState}.
 * <p>
 * The handler must be a singleton. With Spring Cloud's {@code @RefreshScope}, the drop
 * could reach another object than the add, so the application does not start.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface OnShardDrop {

}
