package dev.sm.internal.services.pushgateway;

import java.util.List;
import java.util.Locale;

import com.fasterxml.jackson.annotation.JsonValue;

/**
 * Status of the gateways, as this instance knows it. Counts are known only on the
 * instance that runs the cleanup.
 *
 * @param cleaning whether the cleanup runs on this instance
 * @param duplicates the number of groups on several gateways in the last cleanup
 * @param misplaced the number of groups that were not on their current gateway in the
 * last cleanup
 * @param removed the number of copies removed so far
 */
public record PushgatewayStatus(boolean cleaning, List<Gateway> gateways, int duplicates, int misplaced, long removed) {

	public PushgatewayStatus {
		gateways = List.copyOf(gateways);
	}

	/**
	 * Status of one gateway.
	 *
	 * @param up whether it is active
	 */
	public record Gateway(String node, State state, int weight, boolean up) {

	}

	public enum State {

		/** It receives pushes. */
		MEMBER,

		/** It responds, and is about to join or is being retired. */
		INACTIVE,

		/** It does not respond. */
		AWAY;

		@JsonValue
		@Override
		public String toString() {
			return name().toLowerCase(Locale.ROOT);
		}

	}

}
