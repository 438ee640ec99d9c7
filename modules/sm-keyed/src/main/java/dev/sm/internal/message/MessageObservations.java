package dev.sm.internal.message;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

import dev.sm.internal.concurrent.TraceHeaders;
import dev.sm.internal.message.table.Address;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.shard.Shard;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;

/**
 * Creates the Micrometer observations for sending a message and for running its listener.
 * The sender's tracing headers are stored in the message's row by {@link TraceHeaders},
 * so that the listener can continue the trace. Thread-safe.
 */
final class MessageObservations {

	private final ObservationRegistry registry;

	MessageObservations(ObservationRegistry registry) {
		this.registry = registry;
	}

	/**
	 * Observes the sending of a message.
	 * @param write stores the message, together with the tracing headers that it is given
	 */
	void observeSend(Address to, Consumer<String> write) {
		Map<String, String> trace = new LinkedHashMap<>();
		SenderContext<Map<String, String>> context = new SenderContext<>(
				(carrier, name, value) -> trace.put(name, value));
		context.setCarrier(trace);
		observation("sm.inbox.send", "send ", to.inbox(), context)
			.observe(() -> write.accept(TraceHeaders.write(trace)));
	}

	/**
	 * Starts the observation of one call of a listener. For a single message, it
	 * continues the sender's trace. For a batch, it begins a new trace, because the
	 * baggage of one sender, such as a tenant, would be wrong for the other messages.
	 */
	Observation startRun(String inbox, List<StoredMessage> messages, Shard shard) {
		ReceiverContext<String> context = new ReceiverContext<>(TraceHeaders::read);
		context.setCarrier((messages.size() == 1) ? messages.get(0).headers() : "");
		return observation("sm.inbox.run", "handle ", inbox, context).highCardinalityKeyValue("shard", shard.id())
			.highCardinalityKeyValue("message", messages.get(0).id())
			.highCardinalityKeyValue("batch.size", Integer.toString(messages.size()))
			.start();
	}

	private Observation observation(String name, String verb, String inbox, Observation.Context context) {
		return Observation.createNotStarted(name, () -> context, this.registry)
			.contextualName(verb + inbox)
			.lowCardinalityKeyValue("inbox", inbox);
	}

}
