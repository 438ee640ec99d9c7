package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method of a {@link ShardHandler} that sm calls before this instance becomes
 * the owner of a shard. It may load data for the shard, but must not act on it, because
 * another instance still owns it. An exception is logged, and the shard is added all the
 * same.
 * <p>
 * The method may take the {@link dev.sm.shard.Shard}, or the shard's id as a
 * {@code String}, {@code long} or {@code UUID}. It must not be private.
 * <p>
 * If the handoff is cancelled after this method has run, sm calls the {@link OnShardDrop}
 * method without the {@link OnShardAdd} method.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface OnShardPrepare {

}
