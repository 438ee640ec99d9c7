package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Annotation for the method of a {@link ShardHandler} that returns the shards of the
 * service, such as one for each row of a table. It returns a collection, iterable, stream
 * or array of ids, or of {@link dev.sm.shard.ShardSpec}, and has no parameters. The
 * service then has exactly these shards.
 * <p>
 * The controller calls it every {@code sm.shards.refresh-interval}, and so does an
 * instance that calls {@link dev.sm.manager.ShardManager#refresh()}. Shards are added and
 * removed accordingly. If the method throws, the shards stay unchanged. The same applies
 * if it suddenly returns no shards, or too few ({@code sm.shards.max-removal}). The
 * controller interrupts a call after {@code sm.shards.handler-timeout}, and calls again.
 * <p>
 * A result that cannot be a shard, such as {@code null} or an id that is blank or too
 * long, is skipped and logged once.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface ShardIds {

}
