package dev.sm.internal.call;

import java.util.LinkedHashMap;
import java.util.Map;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.UnknownShardException;
import dev.sm.internal.concurrent.TraceHeaders;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import org.jspecify.annotations.Nullable;

/**
 * Observations at both ends of a call. Micrometer's handlers carry the trace and its
 * baggage from one to the other in one header of the request. Thread-safe.
 */
final class CallObservations {

	/**
	 * The header that holds all of the tracer's headers. If those stood beside sm's own,
	 * a client could choose the user of a call through a baggage field named "user".
	 */
	private static final String TRACE_HEADER = "trace";

	/** The value of the tag {@code outcome} for each exception by which a call fails. */
	private static final Map<Class<?>, String> OUTCOMES = Map.of(OwnerUnavailableException.class, "not-executed",
			OutcomeUnknownException.class, "unknown", UnknownShardException.class, "unknown-shard");

	private final ObservationRegistry registry;

	CallObservations(ObservationRegistry registry) {
		this.registry = registry;
	}

	/**
	 * Starts the caller's observation, which writes the trace into the headers.
	 * @param parent {@code null} for the observation of the current thread
	 */
	Observation startCall(KeyedMethod method, String shardId, Map<String, String> headers,
			@Nullable Observation parent) {
		Map<String, String> trace = new LinkedHashMap<>();
		Observation observation = Observation.createNotStarted("sm.call", () -> {
			SenderContext<Map<String, String>> context = new SenderContext<>(
					(carrier, name, value) -> trace.put(name, value), Kind.CLIENT);
			context.setCarrier(trace);
			return context;
		}, this.registry);
		start((parent != null) ? observation.parentObservation(parent) : observation, "call ", method, shardId);
		headers.put(TRACE_HEADER, TraceHeaders.write(trace));
		return observation;
	}

	/** Starts the owner's observation, which continues the trace of the headers. */
	Observation startRun(KeyedMethod method, String shardId, Map<String, String> headers) {
		return start(Observation.createNotStarted("sm.call.run", () -> {
			ReceiverContext<String> context = new ReceiverContext<>(TraceHeaders::read, Kind.SERVER);
			context.setCarrier(headers.getOrDefault(TRACE_HEADER, ""));
			return context;
		}, this.registry), "run ", method, shardId);
	}

	private static Observation start(Observation observation, String verb, KeyedMethod method, String shardId) {
		return observation.isNoop() ? observation
				: observation.contextualName(verb + method.name())
					.lowCardinalityKeyValue("method", method.name())
					// A placeholder until the call ends. Prometheus needs the same tag
					// keys on all meters of a name, also on those of running calls.
					.lowCardinalityKeyValue("outcome", "none")
					.highCardinalityKeyValue("shard", shardId)
					.start();
	}

	static void stop(Observation observation, @Nullable Throwable failure) {
		if (failure != null) {
			observation.error(failure);
		}
		String outcome = (failure != null) ? OUTCOMES.getOrDefault(failure.getClass(), "exception") : "success";
		observation.lowCardinalityKeyValue("outcome", outcome).stop();
	}

}
