package dev.sm.internal.services.pushgateway;

import java.util.List;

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
	 * @param state {@code member} (active), {@code leaving} (formerly active) or
	 * {@code waiting} (known, but not active yet)
	 * @param up whether it responded to the last probe
	 */
	public record Gateway(String node, String state, int weight, boolean up) {

	}

}
