package dev.sm.internal.job;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;

import io.micrometer.observation.Observation;
import io.micrometer.observation.contextpropagation.ObservationThreadLocalAccessor;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.FlowAdapters;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;

import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ClassUtils;

/**
 * Waits for the future or publisher that a job's method returns, so that the run lasts
 * until that work is complete.
 */
final class Results {

	private static final boolean REACTIVE_STREAMS = ClassUtils.isPresent("org.reactivestreams.FlowAdapters",
			Results.class.getClassLoader());

	private static final boolean REACTOR = ClassUtils.isPresent("reactor.core.publisher.Flux",
			Results.class.getClassLoader());

	private Results() {
	}

	/**
	 * Waits for a future or a publisher, and cancels it at an interrupt. Returns
	 * immediately for any other value.
	 * @param observation the run's observation, which is put into Reactor's context as
	 * the parent of the publisher's own
	 * @param interrupted completes when the run is interrupted. It cancels a publisher
	 * that emits on this thread, and would so never let us see the interrupt
	 * @throws Throwable the error with which the future or publisher failed
	 */
	static void await(@Nullable Object result, Observation observation, CompletionStage<?> interrupted)
			throws Throwable {
		Future<?> future = (result != null) ? future(result, observation, interrupted) : null;
		if (future == null) {
			return;
		}
		try {
			future.get();
		}
		catch (InterruptedException ex) {
			future.cancel(true);
			throw ex;
		}
		catch (ExecutionException ex) {
			throw (ex.getCause() != null) ? ex.getCause() : ex;
		}
	}

	private static @Nullable Future<?> future(Object result, Observation observation, CompletionStage<?> interrupted) {
		if (result instanceof CompletionStage<?> stage) {
			return stage.toCompletableFuture();
		}
		if (result instanceof Future<?> future) {
			return future;
		}
		Flow.Publisher<?> publisher = null;
		if (result instanceof Flow.Publisher<?> flow) {
			publisher = flow;
		}
		else if (REACTIVE_STREAMS) {
			publisher = ReactiveStreams.adapt(result, observation);
		}
		if (publisher == null) {
			return null;
		}
		Completion completion = new Completion();
		interrupted.thenRun(() -> completion.done.cancel(true));
		publisher.subscribe(completion);
		return completion.done;
	}

	/**
	 * A separate class, so that it is loaded only if the optional Reactive Streams
	 * library is on the class path.
	 */
	private static final class ReactiveStreams {

		static Flow.@Nullable Publisher<?> adapt(Object result, Observation observation) {
			ReactiveAdapter adapter = ReactiveAdapterRegistry.getSharedInstance().getAdapter(null, result);
			if (adapter == null) {
				return null;
			}
			Publisher<?> publisher = adapter.toPublisher(result);
			return FlowAdapters.toFlowPublisher(REACTOR ? Reactor.observed(publisher, observation) : publisher);
		}

	}

	/** A separate class, so that it is loaded only if Reactor is on the class path. */
	private static final class Reactor {

		static Publisher<?> observed(Publisher<?> publisher, Observation observation) {
			return Flux.from(publisher)
				.contextWrite((context) -> context.put(ObservationThreadLocalAccessor.KEY, observation));
		}

	}

	private static final class Completion implements Flow.Subscriber<Object> {

		private final CompletableFuture<Boolean> done = new CompletableFuture<>();

		@Override
		public void onSubscribe(Flow.Subscription subscription) {
			this.done.exceptionally((error) -> {
				subscription.cancel();
				return false;
			});
			subscription.request(Long.MAX_VALUE);
		}

		@Override
		public void onNext(Object item) {
			// Discard the items. A run waits only for the publisher to end.
		}

		@Override
		public void onError(Throwable error) {
			this.done.completeExceptionally(error);
		}

		@Override
		public void onComplete() {
			this.done.complete(true);
		}

	}

}
