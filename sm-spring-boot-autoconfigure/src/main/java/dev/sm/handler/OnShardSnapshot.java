package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Annotation for the method of a {@link ShardHandler} that returns the state of a shard
 * while this instance owns it. sm calls it every {@code sm.shards.snapshot-interval} and
 * before {@link OnShardDrop}, so that a drop need not return a state.
 * <p>
 * It takes a {@link dev.sm.shard.Shard} or its id as a {@code String}, and returns the
 * state as a {@code byte[]}, a {@code String} or a value; or it takes an
 * {@link java.io.OutputStream} after the shard, and writes the state there.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface OnShardSnapshot {

}
