package dev.sm.internal.operations.metrics;

import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;

/**
 * Set of timers in all bound registries, which looks up each timer only once per
 * registry. Thread-safe.
 */
final class Timers<K> {

	private final BiFunction<K, MeterRegistry, Timer> factory;

	private final List<Bound<K>> all = new CopyOnWriteArrayList<>();

	Timers(BiFunction<K, MeterRegistry, Timer> factory) {
		this.factory = factory;
	}

	void add(MeterRegistry registry) {
		this.all.add(new Bound<>(registry, new ConcurrentHashMap<>()));
	}

	void record(K key, long nanos) {
		for (Bound<K> bound : this.all) {
			Timer timer = bound.timers.get(key);
			if (timer == null) {
				timer = bound.timers.computeIfAbsent(key, (any) -> this.factory.apply(any, bound.registry));
			}
			timer.record(nanos, TimeUnit.NANOSECONDS);
		}
	}

	private static final class Bound<K> {

		private final MeterRegistry registry;

		private final ConcurrentMap<K, Timer> timers;

		private Bound(MeterRegistry registry, ConcurrentMap<K, Timer> timers) {
			this.registry = registry;
			this.timers = timers;
		}

	}

}
