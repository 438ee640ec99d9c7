package dev.sm.internal.routing.forward;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.SenderContext;

/**
 * Observation of a forwarded request, with the tracing headers for the owner.
 */
final class ForwardObservation {

	static final String NAME = "sm.forward";

	/**
	 * The methods that are observed by name. Clients may send any others, and each would
	 * create a time series.
	 */
	private static final Set<String> METHODS = Set.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS",
			"TRACE");

	private static final ForwardObservation NONE = new ForwardObservation(Observation.NOOP, Map.of());

	private final Observation observation;

	private final Map<String, String> headers;

	private ForwardObservation(Observation observation, Map<String, String> headers) {
		this.observation = observation;
		this.headers = headers;
	}

	static ForwardObservation start(ObservationRegistry registry, String method, String target) {
		if (registry.isNoop()) {
			return NONE;
		}
		Map<String, String> headers = new HashMap<>();
		SenderContext<Map<String, String>> context = new SenderContext<>(
				(carrier, name, value) -> (carrier != null ? carrier : headers).put(name, value), Kind.CLIENT);
		context.setCarrier(headers);
		context.setRemoteServiceAddress(target);
		String known = METHODS.contains(method) ? method : "UNKNOWN";
		Observation observation = Observation.createNotStarted(NAME, () -> context, registry)
			.contextualName("forward " + known)
			.lowCardinalityKeyValue("method", known)
			.lowCardinalityKeyValue("outcome", "running")
			.highCardinalityKeyValue("target", target)
			.start();
		return new ForwardObservation(observation, headers);
	}

	/** Returns the headers with which the owner continues the trace. */
	Map<String, String> headers() {
		return this.headers;
	}

	void ended(String outcome) {
		if (this.observation != Observation.NOOP) {
			this.observation.lowCardinalityKeyValue("outcome", outcome).stop();
		}
	}

}
