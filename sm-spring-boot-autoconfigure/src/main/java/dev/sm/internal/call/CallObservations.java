package dev.sm.internal.call;

import java.util.Map;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.UnknownShardException;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import org.jspecify.annotations.Nullable;

/**
 * Observations at both ends of a call. Micrometer's handlers carry the trace and its
 * baggage from one to the other in the headers of the request. Thread-safe.
 */
record CallObservations(ObservationRegistry registry) {

	/** The value of the tag {@code outcome} for each exception by which a call fails. */
	private static final Map<Class<?>, String> OUTCOMES = Map.of(OwnerUnavailableException.class, "not-executed",
			OutcomeUnknownException.class, "unknown", UnknownShardException.class, "unknown-shard");

	/**
	 * Starts the caller's observation, which writes the trace into the headers.
	 * @param parent {@code null} for the observation of the current thread
	 */
	Observation startCall(KeyedMethod method, String shardId, Map<String, String> headers,
			@Nullable Observation parent) {
		Observation observation = Observation.createNotStarted("sm.call", () -> {
			SenderContext<Map<String, String>> context = new SenderContext<>(
					(carrier, name, value) -> headers.put(name, value), Kind.CLIENT);
			context.setCarrier(headers);
			return context;
		}, this.registry);
		return start((parent != null) ? observation.parentObservation(parent) : observation, "call ", method, shardId);
	}

	/** Starts the owner's observation, which continues the trace of the headers. */
	Observation startRun(KeyedMethod method, String shardId, Map<String, String> headers) {
		return start(Observation.createNotStarted("sm.call.run", () -> {
			ReceiverContext<Map<String, String>> context = new ReceiverContext<>(Map::get, Kind.SERVER);
			context.setCarrier(headers);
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
					.highCardinalityKeyValue("sm.shard", shardId)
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
