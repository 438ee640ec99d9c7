package dev.sm.internal.call;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.call.Reply.Outcome;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.Permits.Permit;
import io.micrometer.observation.Observation;
import org.jspecify.annotations.Nullable;

/**
 * The owner's end of calls, and this instance as a {@link Peer}. It runs a method on the
 * thread that brings the request, which is always one of sm's, or on a new virtual
 * thread. Thread-safe.
 */
final class CallHandler implements Peer {

	/** The header that says how many keyed methods wait for a call. */
	static final String DEPTH = "depth";

	/** The depth of the calls that the current thread makes. */
	private static final ThreadLocal<Integer> NEXT_DEPTH = ThreadLocal.withInitial(() -> 0);

	private final KeyedMethods methods;

	private final ServedShards shards;

	private final StreamServer streams;

	private final ExceptionCodec exceptions;

	private final CallObservations observations;

	private final Consumer<String> notices;

	private final Calls.Settings settings;

	/**
	 * Runs the methods. Connections keep their platform threads, because a virtual one
	 * would answer a ping only after the methods that compute ahead of it.
	 */
	private final Executor runner;

	CallHandler(KeyedMethods methods, ServedShards shards, StreamServer streams, ExceptionCodec exceptions,
			CallObservations observations, Consumer<String> notices, Calls.Settings settings) {
		this.runner = settings.virtual() ? Threads.threadPerTask("sm-call-", true) : Runnable::run;
		this.settings = settings;
		this.notices = notices;
		this.methods = methods;
		this.shards = shards;
		this.streams = streams;
		this.exceptions = exceptions;
		this.observations = observations;
	}

	static int nextDepth() {
		return NEXT_DEPTH.get();
	}

	@Override
	public Connection connect() {
		return this::handle;
	}

	private Reply handle(Request request) {
		try {
			return switch (request.target()) {
				case StreamServer.DEMAND -> this.streams.demand(request);
				case StreamServer.POLL -> this.streams.poll(request);
				case NoticeClient.TARGET -> {
					new String(request.body(), StandardCharsets.UTF_8).lines().forEach(this.notices);
					yield Reply.of(Outcome.RETURNED, "");
				}
				default -> CompletableFuture.supplyAsync(() -> call(request), this.runner).join();
			};
		}
		catch (RuntimeException | Error ex) {
			return Reply.of(Outcome.UNKNOWN, "its owner could not send the answer: " + ex);
		}
		finally {
			// what a method leaves on its thread would hit the next call
			this.methods.context.restore(Map.of());
			Thread.interrupted();
		}
	}

	private Reply call(Request request) {
		if (!this.settings.startup().admits(request)) {
			return Reply.of(Outcome.NOT_HERE,
					"its owner is still starting, and no instance that is ready has taken it");
		}
		KeyedMethod method = this.methods.withId(request.target());
		if (method == null) {
			return Reply.of(Outcome.REFUSED, "the owner's release has no method " + request.target()
					+ ". Add a keyed method in one release, and call it in the next. Keep the names of its parameters");
		}
		@Nullable Object[] arguments;
		try {
			arguments = method.readArguments(request.body());
			this.methods.context.restore(request.headers());
		}
		catch (RuntimeException ex) {
			return Reply.of(Outcome.REFUSED, "the owner cannot read its arguments or its context: " + ex.getMessage());
		}
		String key = method.key(arguments);
		int depth = Integer.parseInt(request.headers().getOrDefault(DEPTH, "0"));
		try (Permit permit = this.shards.tryAcquire(method.service(), method.shardOf(key), depth > 0)) {
			// asks again, because the number of shards may have changed in between
			if (permit == null || !permit.shard().id().equals(method.shardOf(key))) {
				return Reply.of(Outcome.NOT_HERE, "the shard is on its way to an owner");
			}
			NEXT_DEPTH.set(depth + 1);
			Observation observation = this.observations.startRun(method, permit.shard().id(), request.headers());
			Reply reply = observation.scoped(() -> runAndStop(method, arguments, permit, observation));
			// what the method has changed in memory may not have reached the next owner
			return permit.isValid() ? reply : Reply.of(Outcome.UNKNOWN, "the shard left its owner during the call");
		}
		finally {
			NEXT_DEPTH.set(0);
		}
	}

	private Reply runAndStop(KeyedMethod method, @Nullable Object[] arguments, Permit permit, Observation observation) {
		method.fillIn(arguments, permit.shard());
		try {
			Object result = CurrentShard.runCall(permit.shard(), method.key(arguments),
					() -> resultOf(method, arguments, observation));
			byte[] body = (method.kind() != KeyedMethod.Kind.FLUX) ? method.writeResult(result)
					: this.streams
						.open(Reactive.source(method, result, permit, observation, this.methods.context), permit)
						.getBytes(StandardCharsets.UTF_8);
			CallObservations.stop(observation, null);
			return new Reply(Outcome.RETURNED, body);
		}
		catch (Throwable ex) {
			CallObservations.stop(observation, ex);
			// "not executed" is true of the inner call only, since this method has begun
			return (ex instanceof OwnerUnavailableException)
					? Reply.of(Outcome.UNKNOWN, "it ended at a call of its own. " + ex.getMessage())
					: new Reply(Outcome.THREW, this.exceptions.write(ex));
		}
	}

	private @Nullable Object resultOf(KeyedMethod method, @Nullable Object[] arguments, Observation observation)
			throws Throwable {
		Object result = method.invoke(arguments);
		return (result == null) ? null : switch (method.kind()) {
			case VALUE, FLUX -> result;
			case FUTURE -> await(((CompletionStage<?>) result).toCompletableFuture());
			case MONO -> await(Reactive.subscribe(result, observation, this.methods.context));
		};
	}

	private @Nullable Object await(CompletableFuture<?> result) throws Throwable {
		try {
			return result.get(this.settings.timeout().toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (ExecutionException ex) {
			throw (ex.getCause() != null) ? ex.getCause() : ex;
		}
		catch (TimeoutException ex) {
			result.cancel(false);
			throw new OutcomeUnknownException("The keyed method gave no result within 'sm.calls.timeout'");
		}
	}

	@Override
	public String toString() {
		return "this instance";
	}

}
