package dev.sm.internal.call;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.ownership.OpenResults.OpenResult;
import io.micrometer.observation.Observation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

import org.springframework.security.core.Authentication;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.transaction.reactive.TransactionContext;

/**
 * Adapters for methods that return a {@code Mono} or a {@code Flux}. It must not be
 * loaded in an application that lacks Reactor.
 */
final class Reactive {

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Calls.class));

	/** Where Micrometer and Spring keep the current observation in Reactor's context. */
	private static final String OBSERVATION = "micrometer.observation";

	/** How many elements of a stream may be on their way to a subscriber. */
	private static final int PREFETCH = 64;

	private Reactive() {
	}

	/**
	 * Warns, once for each method, if a blocking keyed method is called on a thread that
	 * must not block. On an event loop of WebFlux, all other requests would wait for the
	 * call.
	 */
	static void warnIfNonBlocking(KeyedMethod method) {
		if (Schedulers.isInNonBlockingThread()) {
			logger.atLevel(Level.WARN, method.id())
				.log("The keyed method {} blocks the thread '{}', which must not block. Let the method return a Mono",
						method.name(), Thread.currentThread().getName());
		}
	}

	/**
	 * Returns a {@code Mono} that makes one call for each subscription.
	 * @param begin starts a call, given the subscriber's observation and the header with
	 * its user
	 * @param carried turns the subscriber's user into that header
	 */
	static Mono<Object> mono(KeyedMethod method, BiFunction<@Nullable Observation, Map<String, String>, Call> begin,
			CallContext carried) {
		// WebFlux keeps the user in the subscriber's context, not in a thread-local
		Mono<Map<String, String>> user = (carried.users != null)
				? ReactiveSecurityContextHolder.getContext().mapNotNull(Users::of).map(carried::headersOf)
				: Mono.empty();
		return Mono.deferContextual((context) -> context.<TransactionContext>getOrEmpty(TransactionContext.class)
			.filter(TransactionContext::isActualTransactionActive)
			.map((transaction) -> Mono.error(Calls.insideTransaction(method)))
			.orElseGet(() -> user.defaultIfEmpty(Map.of())
				.flatMap((header) -> Mono
					.fromFuture(begin.apply(context.getOrDefault(OBSERVATION, null), header).result()))));
	}

	/** Returns a {@code Flux} that opens one stream for each subscription. */
	static Flux<Object> flux(KeyedMethod method, BiFunction<@Nullable Observation, Map<String, String>, Call> open,
			CallContext carried, StreamClient streams) {
		return mono(method, open, carried).cast(StreamClient.Stream.class)
			.flatMapMany((stream) -> Flux.<byte[]>create((sink) -> streams.subscribe(stream, sink)))
			// One thread receives all streams from an owner. Leave that thread, so that
			// a slow subscriber does not hold up the other streams.
			.publishOn(Schedulers.boundedElastic(), PREFETCH)
			.map((element) -> Objects.requireNonNull(method.readResult(element)));
	}

	/**
	 * Keeps the {@code Mono} or {@code Flux} that a method has returned from failing as
	 * "not executed". An idempotent stream is left alone: it may relay another one whose
	 * shard moves, and its subscriber must then hear that it can subscribe again.
	 */
	static Object maskNotExecuted(KeyedMethod method, Object result, ExceptionCodec exceptions) {
		if (result instanceof Mono<?> mono) {
			return mono.onErrorMap(exceptions::maskNotExecuted);
		}
		return method.isIdempotent() ? result : ((Flux<?>) result).onErrorMap(exceptions::maskNotExecuted);
	}

	/**
	 * Ties the {@code Mono} or {@code Flux} of a direct call to the live objects of its
	 * key, as that of any other call is: it keeps them open, and fails if they go.
	 */
	static Object asOpenResult(Object source, Supplier<OpenResult> open) {
		Flux<Object> tied = Flux.using(open::get,
				(result) -> Flux.<Object>from((Publisher<?>) source)
					.takeUntilOther(Mono.fromFuture(result.cutOff(), true).publishOn(Schedulers.boundedElastic()))
					.concatWith(Mono
						.defer(() -> result.cutOff().isDone() ? Mono.error(StreamServer.shardLeft()) : Mono.empty())),
				OpenResult::close);
		return (source instanceof Mono) ? tied.singleOrEmpty() : tied;
	}

	/** Subscribes to the {@code Mono} that a method has returned at the owner. */
	static CompletableFuture<?> subscribe(Object mono, Observation observation, CallContext carried) {
		return ((Mono<?>) mono).contextWrite(contextOf(observation, carried)).toFuture();
	}

	/** Returns the elements of the {@code Flux} that a method has returned, as JSON. */
	static Flux<byte[]> source(OpenCall call, @Nullable Object flux, Observation observation) {
		// a source may block when it is asked for more, and other streams must not wait
		Executor worker = (task) -> Schedulers.boundedElastic().schedule(() -> call.run(task));
		return ((Flux<?>) Objects.requireNonNull(flux, "The method returned no Flux")).map(call.method()::writeResult)
			.contextWrite(contextOf(observation, call.carried()))
			.subscribeOn(Schedulers.fromExecutor(worker, true));
	}

	/** Returns a Reactor context with the observation and this thread's user. */
	private static Context contextOf(Observation observation, CallContext carried) {
		Authentication user = (carried.users != null) ? carried.users.context().getAuthentication() : null;
		Context context = (user != null) ? ReactiveSecurityContextHolder.withAuthentication(user) : Context.empty();
		return context.put(OBSERVATION, observation);
	}

}
