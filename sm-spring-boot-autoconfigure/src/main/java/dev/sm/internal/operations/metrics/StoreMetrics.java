package dev.sm.internal.operations.metrics;

import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.StoreDecorator;
import dev.sm.internal.coordination.StoreSession;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.jspecify.annotations.Nullable;

/**
 * Metrics of the requests to the coordination store for ownership. It records nothing
 * before it is bound. Thread-safe.
 */
public class StoreMetrics implements MeterBinder, StoreDecorator {

	private final Timers<Request> timers = new Timers<>(StoreMetrics::timer);

	@Override
	public void bindTo(MeterRegistry registry) {
		this.timers.add(registry);
	}

	/** Decorates a store so that its requests are timed. */
	@Override
	public CoordinationStore decorate(CoordinationStore store) {
		return new TimedStore(store);
	}

	private <T> CompletionStage<T> timed(String operation, Supplier<CompletionStage<T>> request) {
		long startNanos = System.nanoTime();
		try {
			return request.get().whenComplete((result, failure) -> record(operation, startNanos, failure));
		}
		catch (RuntimeException ex) {
			record(operation, startNanos, ex);
			throw ex;
		}
	}

	private void record(String operation, long startNanos, @Nullable Throwable failure) {
		this.timers.record(new Request(operation, outcome(failure)), System.nanoTime() - startNanos);
	}

	private static Outcome outcome(@Nullable Throwable failure) {
		if (failure == null) {
			return Outcome.SUCCESS;
		}
		return (Futures.unwrap(failure) instanceof SessionLostException) ? Outcome.SESSION_LOST : Outcome.ERROR;
	}

	private static Timer timer(Request request, MeterRegistry registry) {
		return Timer.builder("sm.store.requests")
			.description("Requests to the coordination store")
			.tag("operation", request.operation)
			.tag("outcome", request.outcome.name().toLowerCase(Locale.ROOT))
			.register(registry);
	}

	private enum Outcome {

		SUCCESS, SESSION_LOST, ERROR

	}

	private record Request(String operation, Outcome outcome) {
	}

	private final class TimedStore implements CoordinationStore {

		private final CoordinationStore delegate;

		private TimedStore(CoordinationStore delegate) {
			this.delegate = delegate;
		}

		@Override
		public CompletionStage<Void> endSession(String id) {
			return this.delegate.endSession(id);
		}

		@Override
		public CompletionStage<Session> openSession(Duration ttl) {
			return timed("open", () -> this.delegate.openSession(ttl)).thenApply(
					(session) -> new StoreSession(session.id(), session.ttl(), () -> timed("renew", session::renew)));
		}

		@Override
		public CompletionStage<@Nullable Entry> get(String key) {
			return timed("get", () -> this.delegate.get(key));
		}

		@Override
		public CompletionStage<Snapshot> list(String prefix) {
			return timed("list", () -> this.delegate.list(prefix));
		}

		@Override
		public CompletionStage<CommitResult> commit(Transaction transaction) {
			return timed("commit", () -> this.delegate.commit(transaction));
		}

		@Override
		public Watch watch(String prefix, long afterRevision, WatchListener listener) {
			return this.delegate.watch(prefix, afterRevision, listener);
		}

		@Override
		public void close() {
			this.delegate.close();
		}

	}

}
