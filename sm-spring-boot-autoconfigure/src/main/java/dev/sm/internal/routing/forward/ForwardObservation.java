package dev.sm.internal.routing.forward;

import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;

/**
 * Observation of a request that this instance forwards or refuses, and of its attempts.
 * Spring does not observe such a request, because it passes no filter.
 */
final class ForwardObservation {

	/**
	 * The methods that are observed by name. Clients may send any others, and each would
	 * create a time series.
	 */
	private static final Set<String> METHODS = Set.of("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS",
			"TRACE");

	private final ObservationRegistry registry;

	private final String method;

	private final Observation request;

	/**
	 * Starts the observation, which continues the client's trace.
	 * @param headers passes on the headers of the client
	 */
	ForwardObservation(ObservationRegistry registry, String method, Consumer<BiConsumer<String, String>> headers) {
		this.registry = registry;
		this.method = METHODS.contains(method) ? method : "UNKNOWN";
		this.request = Observation.createNotStarted("sm.forward.request", () -> received(headers), registry)
			.contextualName("route " + this.method)
			.lowCardinalityKeyValue("method", this.method)
			.lowCardinalityKeyValue("status", "NONE")
			.lowCardinalityKeyValue("responder", "none")
			.start();
	}

	private static ReceiverContext<Map<String, String>> received(Consumer<BiConsumer<String, String>> headers) {
		Map<String, String> carrier = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
		headers.accept(carrier::putIfAbsent);
		ReceiverContext<Map<String, String>> context = new ReceiverContext<>(Map::get, Kind.SERVER);
		context.setCarrier(carrier);
		return context;
	}

	/** Whether a header names the parent of the owner's span. */
	static boolean namesSpan(String header) {
		String name = header.toLowerCase(Locale.ROOT);
		return name.equals("traceparent") || name.equals("b3") || name.startsWith("x-b3-");
	}

	/**
	 * Starts the observation of an attempt.
	 * @param headers receives the headers with which the owner continues the trace
	 */
	Observation attempt(String target, Map<String, String> headers) {
		return Observation.createNotStarted("sm.forward", () -> {
			SenderContext<Map<String, String>> context = new SenderContext<>(
					(carrier, name, value) -> headers.put(name, value), Kind.CLIENT);
			context.setCarrier(headers);
			context.setRemoteServiceAddress(target);
			return context;
		}, this.registry)
			.parentObservation(this.request)
			.contextualName("forward " + this.method)
			.lowCardinalityKeyValue("method", this.method)
			.lowCardinalityKeyValue("outcome", "running")
			.highCardinalityKeyValue("target", target)
			.start();
	}

	/** Ends a request with a response that this instance has made. */
	void refused(int status) {
		ended(status, "forwarder");
	}

	/**
	 * Ends a request with the owner's response.
	 * @param status its status, or 0 if the client left before
	 */
	void answered(int status) {
		if (status == 0) {
			this.request.stop();
		}
		else {
			ended(status, "owner");
		}
	}

	private void ended(int status, String responder) {
		this.request.lowCardinalityKeyValue("status", Integer.toString(status))
			.lowCardinalityKeyValue("responder", responder)
			.stop();
	}

}
