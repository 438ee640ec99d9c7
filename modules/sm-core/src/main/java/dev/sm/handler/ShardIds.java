package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method of a {@link ShardHandler} that returns the shards of the service, such
 * as one for each row of a table. It returns a collection, iterable, stream or array of
 * ids, or of {@link dev.sm.shard.ShardSpec}, and has no parameters. The service then has
 * exactly these shards.
 * <p>
 * One instance, the one that currently assigns the shards, calls it every
 * {@code sm.shards.refresh-interval}. sm then adds the shards that are new, restarts
 * those whose task has changed, and removes those that are missing. To apply a change
 * sooner, call {@link dev.sm.manager.ShardManager#refresh()} on any instance. If the
 * method throws, the shards stay unchanged. An empty result removes all shards. A
 * periodic call that takes longer than {@code sm.shards.handler-timeout} is interrupted
 * and repeated. If no instance was running, no shard is added before the method has
 * returned or thrown once.
 * <p>
 * A result that cannot be a shard, such as {@code null} or an id that is blank or too
 * long, is skipped and logged once.
 * <p>
 * The method runs on a thread of sm, without a user or a tenant. A removed shard keeps
 * its states. If a later result has it again, its jobs may begin as for a new shard. sm
 * warns of a removal only if it affects more than 10 shards and more than half of all.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface ShardIds {

}
