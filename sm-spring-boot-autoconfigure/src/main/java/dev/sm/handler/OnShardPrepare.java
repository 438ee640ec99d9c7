package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Annotation for the method of a {@link ShardHandler} that sm calls before this instance
 * becomes the owner of a shard. It may load data for the shard, but must not act on it,
 * because another participant still owns it. An exception is logged, and the shard is
 * added all the same.
 * <p>
 * It takes a {@link dev.sm.shard.Shard}, its id as a {@code String}, {@code long} or
 * {@code UUID}, or nothing, and must not be private.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface OnShardPrepare {

}
