package dev.sm.observation;

import java.util.Locale;

import dev.sm.manager.ShardCallInterceptor;
import dev.sm.shard.Shard;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;

/**
 * Interceptor that creates an observation {@code sm.handler.call} for each call of a
 * shard handler. Thread-safe.
 */
public final class ObservedHandlers implements ShardCallInterceptor {

	private final ObservationRegistry registry;

	/**
	 * Creates an interceptor.
	 * @param registry the registry of the observations
	 */
	public ObservedHandlers(ObservationRegistry registry) {
		this.registry = registry;
	}

	@Override
	@SuppressWarnings("NullAway") // the observed call may return null, although its type
									// excludes that
	public byte @Nullable [] intercept(Event event, Shard shard, Call call) throws Exception {
		String name = event.name().toLowerCase(Locale.ROOT);
		return Observation.createNotStarted("sm.handler.call", this.registry)
			.contextualName(name + " shard of " + shard.service())
			.lowCardinalityKeyValue("sm.service", shard.service())
			.lowCardinalityKeyValue("event", name)
			.highCardinalityKeyValue("shard", shard.id())
			.highCardinalityKeyValue("epoch", Long.toString(shard.epoch()))
			.observeChecked(call::proceed);
	}

}
