package dev.sm.internal.routing.forward;

import java.util.Map;
import java.util.function.Function;

import dev.sm.internal.routing.ShutdownGracePeriod;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;

/**
 * Notice with which a stopping instance tells clients of sm that it stops, and closes
 * used connections, so that no request is lost when the web server closes.
 */
public final class ShutdownNotice implements ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {

	private final ShutdownGracePeriod gracePeriod;

	private volatile boolean leaving;

	/**
	 * Creates a notice.
	 * @param gracePeriod receives each request
	 */
	public ShutdownNotice(ShutdownGracePeriod gracePeriod) {
		this.gracePeriod = gracePeriod;
	}

	@Override
	public void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
		this.leaving = event.getState() == ReadinessState.REFUSING_TRAFFIC;
	}

	/**
	 * Notes a request that a controller serves, here or at its owner.
	 * @param headers returns the value of a header of the request
	 * @return the headers for its response
	 */
	public Map<String, String> requested(Function<String, @Nullable String> headers) {
		this.gracePeriod.requested();
		// a WebSocket closes by itself, and clients refuse one with "Connection: close"
		boolean socket = "websocket".equalsIgnoreCase(headers.apply("Upgrade"));
		return (this.leaving && !socket) ? ShardHeaders.leaving(headers.apply(ShardHeaders.CLIENT)) : Map.of();
	}

}
