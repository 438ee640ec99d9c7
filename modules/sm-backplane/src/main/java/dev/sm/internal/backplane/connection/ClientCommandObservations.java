package dev.sm.internal.backplane.connection;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

import dev.sm.backplane.NotConnectedException;
import dev.sm.internal.concurrent.TraceHeaders;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import org.jspecify.annotations.Nullable;

import org.springframework.util.function.ThrowingConsumer;

/** Counts the outcomes of commands, and takes their traces to the write. Thread-safe. */
public final class ClientCommandObservations {

	private final Map<String, LongAdder> counts = Map.of("success", new LongAdder(), "not-connected", new LongAdder(),
			"unknown", new LongAdder());

	private final Supplier<ObservationRegistry> registry;

	public ClientCommandObservations(Supplier<ObservationRegistry> registry) {
		this.registry = registry;
	}

	/** Returns the live counts of the commands given at this instance, by outcome. */
	public Map<String, ? extends Number> counts() {
		return this.counts;
	}

	/** Starts the caller's observation, which puts its trace into the headers. */
	Observation start(Map<String, String> headers) {
		return Observation.createNotStarted("sm.backplane.command", () -> {
			SenderContext<Map<String, String>> context = new SenderContext<>(
					(carrier, name, value) -> headers.put(name, value), Kind.CLIENT);
			context.setCarrier(headers);
			return context;
		}, this.registry.get())
			// Prometheus needs the same tag keys on the meters of running commands
			.lowCardinalityKeyValue("outcome", "none")
			.start();
	}

	void stop(Observation observation, @Nullable RuntimeException failure) {
		String outcome = "success";
		if (failure != null) {
			outcome = (failure instanceof NotConnectedException) ? "not-connected" : "unknown";
			observation.error(failure);
		}
		Objects.requireNonNull(this.counts.get(outcome)).increment();
		observation.lowCardinalityKeyValue("outcome", outcome).stop();
	}

	void write(ClientCommand command, ThrowingConsumer<String> send) throws Exception {
		Observation.createNotStarted("sm.backplane.command.write", () -> {
			ReceiverContext<String> context = new ReceiverContext<>(TraceHeaders::read, Kind.SERVER);
			context.setCarrier(command.trace());
			return context;
		}, this.registry.get()).observeChecked(() -> send.acceptWithException(command.text()));
	}

}
