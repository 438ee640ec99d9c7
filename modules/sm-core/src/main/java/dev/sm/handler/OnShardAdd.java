package dev.sm.handler;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

import org.springframework.aot.hint.annotation.Reflective;

/**
 * Marks the method of a {@link ShardHandler} that sm calls when this instance becomes the
 * owner of a shard. Each call is followed by one call of the {@link OnShardDrop} method,
 * even if it throws. sm then repeats the add after a pause of at most ten seconds, for as
 * long as it fails. After {@code sm.shards.handler-timeout}, the shard shows as failing,
 * but the call may still succeed. After six times as long, sm interrupts it, and restarts
 * the shard whatever the call then returns. An edit, a deletion or a move of the shard
 * waits for a running call, and interrupts it only after the timeout.
 * <p>
 * The method may take the {@link dev.sm.shard.Shard}, or the shard's id as a
 * {@code String}, {@code long} or {@code UUID}. It must not be private.
 * <p>
 * It may return what it has opened for the shard, so that sm closes it: an
 * {@link AutoCloseable}, a {@link org.springframework.context.Lifecycle}, a
 * {@link org.springframework.beans.factory.DisposableBean}, an
 * {@link java.util.concurrent.ExecutorService}, or a collection of these. sm starts a
 * {@code Lifecycle} that is not running, after its {@code afterPropertiesSet()} if it has
 * one. It stops and closes these objects when the shard leaves, before it calls the
 * {@link OnShardDrop} method, or immediately if one of them fails. So each shard needs
 * objects of its own. A singleton bean is only started and stopped.
 * <p>
 * An {@code ExecutorService}, a {@code ThreadPoolTaskExecutor} or a
 * {@code ThreadPoolTaskScheduler} gets one second to complete its tasks. Those that are
 * still running are then interrupted and awaited. sm runs those that are still queued as
 * long as the instance holds the shard, or cancels them if the executor is a scheduler. A
 * {@code ForkJoinPool}, and one of Spring's two that is set to wait for its tasks on
 * shutdown, is interrupted only if the shard is lost or the timeout has passed. A
 * {@code SimpleAsyncTaskExecutor} or a {@code SimpleAsyncTaskScheduler} is rejected,
 * because sm cannot tell whether its tasks have ended. To rely on its own termination
 * timeout, return {@code executor::close} as an {@code AutoCloseable}. A task that
 * outlasts that timeout then continues beside the next owner.
 * <p>
 * If the method throws, sm has received nothing to close, so the method must close what
 * it has opened. Each retry gets a new {@code Shard} with the same epoch. The former one
 * is no longer held, so a thread that a failed add has left behind can see that it should
 * end. A changed task ends the backoff. Other instances see only the class of the
 * exception, because its message may contain a password.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@Documented
@Reflective
public @interface OnShardAdd {

}
