package dev.sm.internal.services.pushgateway;

import java.util.Map;

/**
 * Copy of a group on one gateway.
 *
 * @param pushedAt the time of the last push there, in seconds of the gateway's time of
 * day
 * @param families its metrics in text form, by name
 */
record GroupCopy(GroupKey key, double pushedAt, Map<String, String> families) {

	GroupCopy {
		families = Map.copyOf(families);
	}

}
