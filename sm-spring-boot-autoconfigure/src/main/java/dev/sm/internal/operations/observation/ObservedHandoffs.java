package dev.sm.internal.operations.observation;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

import dev.sm.event.HandoffEvent;
import dev.sm.event.SmEvent;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;

/**
 * Listener that creates an observation {@code sm.handoff} for each handoff, on the
 * controller. It starts with the order to drop the shard, and ends when another
 * participant has added it. Thread-safe.
 */
public final class ObservedHandoffs implements Consumer<SmEvent> {

	static final String NAME = "sm.handoff";

	/** Thousands of concurrent handoffs would flood the tracer. */
	private static final int MAX_RUNNING = 500;

	private final ObservationRegistry registry;

	private final Map<String, Observation> running = new ConcurrentHashMap<>();

	public ObservedHandoffs(ObservationRegistry registry) {
		this.registry = registry;
	}

	@Override
	public void accept(SmEvent event) {
		if (!(event instanceof HandoffEvent handoff)) {
			return;
		}
		String key = handoff.service() + "\n" + handoff.shard();
		if (handoff.kind() == HandoffEvent.Kind.STARTED) {
			if (this.running.size() < MAX_RUNNING) {
				this.running.computeIfAbsent(key, (any) -> start(handoff));
			}
			return;
		}
		Observation observation = this.running.remove(key);
		if (observation != null) {
			boolean ended = handoff.kind() == HandoffEvent.Kind.ENDED;
			observation.lowCardinalityKeyValue("outcome", ended ? "success" : "cancelled")
				.highCardinalityKeyValue("to", String.valueOf(handoff.to()))
				.stop();
		}
	}

	private Observation start(HandoffEvent handoff) {
		return Observation.createNotStarted(NAME, this.registry)
			.contextualName("handoff of shard of " + handoff.service())
			.lowCardinalityKeyValue("sm.service", handoff.service())
			.lowCardinalityKeyValue("outcome", "running")
			.highCardinalityKeyValue("shard", handoff.shard())
			.highCardinalityKeyValue("from", handoff.from())
			.start();
	}

}
