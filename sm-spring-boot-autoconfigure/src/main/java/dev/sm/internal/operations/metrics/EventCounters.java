package dev.sm.internal.operations.metrics;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;

/**
 * Set of counters for rare events, in all bound registries. Thread-safe.
 */
final class EventCounters<K> {

	private final BiFunction<K, MeterRegistry, Counter> factory;

	private final List<MeterRegistry> registries = new CopyOnWriteArrayList<>();

	EventCounters(BiFunction<K, MeterRegistry, Counter> factory) {
		this.factory = factory;
	}

	void add(MeterRegistry registry) {
		this.registries.add(registry);
	}

	void increment(K key) {
		this.registries.forEach((registry) -> this.factory.apply(key, registry).increment());
	}

}
