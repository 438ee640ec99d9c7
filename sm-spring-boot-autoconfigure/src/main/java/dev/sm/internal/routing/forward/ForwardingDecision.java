package dev.sm.internal.routing.forward;

import java.util.Map;

import dev.sm.internal.routing.ServedShards.RequestPermit;
import org.jspecify.annotations.Nullable;

/**
 * Decision of the {@link Forwarder} about a request with a key, which the web server
 * carries out.
 *
 * @param permit the permit of the owner that serves it, to be closed when the request
 * ends; {@code null} for a standby
 * @param status the HTTP status of a refusal
 * @param reason the reason for a refusal
 * @param headers the headers to set on the response
 */
public record ForwardingDecision(Action action, @Nullable RequestPermit permit, int status, String reason,
		Map<String, String> headers) {

	static final ForwardingDecision FORWARD = new ForwardingDecision(Action.FORWARD, null, 0, "", Map.of());

	static ForwardingDecision serve(@Nullable RequestPermit permit, Map<String, String> headers) {
		return new ForwardingDecision(Action.SERVE, permit, 0, "", headers);
	}

	static ForwardingDecision refuse(int status, String reason, Map<String, String> headers) {
		return new ForwardingDecision(Action.REFUSE, null, status, reason, headers);
	}

	/** What happens to a request. */
	public enum Action {

		SERVE, FORWARD, REFUSE

	}

}
