package dev.sm.internal.ownership;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.shard.Shard;

import org.springframework.util.function.ThrowingConsumer;

/**
 * Intercepts the calls that prepare, add, drop or discard a shard.
 * <p>
 * Each interceptor wraps those before it in Spring's order of beans. So the one with the
 * highest precedence is next to the callback, and those without an order are outermost.
 * All run with the shard as the {@link CurrentShard}.
 * <p>
 * In a drop, running keyed calls and jobs end first, then the handler's resources stop,
 * and then the handler drops the shard. Whatever its order, an interceptor finds all that
 * done when {@link Call#proceed()} returns or throws. The shard stays held until the
 * outermost interceptor has returned, unless the session ends or the drop times out. A
 * drop also follows an add that has failed, perhaps before it reached this interceptor.
 */
@FunctionalInterface
public interface ShardLifecycleInterceptor {

	/**
	 * Intercepts a call.
	 * @param call calls the next interceptor or the callback
	 * @throws Exception if the call failed
	 */
	void intercept(Event event, Shard shard, Call call) throws Exception;

	/**
	 * Takes part in {@link ShardCallback#quiesce}: a planned drop waits for the stage.
	 */
	default CompletionStage<?> quiesce(Shard shard) {
		return CompletableFuture.completedFuture(null);
	}

	/**
	 * Creates an interceptor that acts before each shard is added.
	 * @param action the action; if it throws, the shard is not added
	 */
	static ShardLifecycleInterceptor beforeAdd(ThrowingConsumer<Shard> action) {
		return (event, shard, call) -> {
			if (event == Event.ADD) {
				action.acceptWithException(shard);
			}
			call.proceed();
		};
	}

	/** Change of a shard on one participant. */
	enum Event {

		/** The participant will own the shard soon. */
		PREPARE,

		/** The participant owns the shard from now on. */
		ADD,

		/** The participant stops owning the shard. */
		DROP,

		/** The prepared shard is no longer needed. */
		DISCARD

	}

	/** Rest of an intercepted call. */
	@FunctionalInterface
	interface Call {

		/**
		 * Continues with the call.
		 * @throws Exception if the call failed
		 */
		void proceed() throws Exception;

	}

}
