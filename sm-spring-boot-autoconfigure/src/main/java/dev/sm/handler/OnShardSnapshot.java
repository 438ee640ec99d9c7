package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Annotation for the method of a {@link ShardHandler} that returns the state of a shard
 * while this instance owns it. sm calls it every {@code sm.shards.snapshot-interval}
 * (without one, every minute to check the state), and for a handoff, so that
 * {@link OnShardDrop} need not return a state. Requests for the shard may run at the same
 * time. While it fails, planned handoffs of the shard wait.
 * <p>
 * It takes a {@link dev.sm.shard.Shard} or its id as a {@code String}, {@code long} or
 * {@code UUID}, and returns the state as a {@code byte[]}, a {@code String} or a value;
 * or it takes an {@link java.io.OutputStream} after the shard, and writes the state
 * there.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface OnShardSnapshot {

}
