package dev.sm.internal.services.pushgateway;

import java.util.Map;

/**
 * The metrics that one gateway has for a group.
 *
 * @param pushedAt the time of the last push, in seconds since 1970 by that gateway's
 * clock
 * @param families the metrics in Prometheus's text format, by name
 */
record GroupCopy(GroupKey key, double pushedAt, Map<String, String> families) {

	GroupCopy {
		families = Map.copyOf(families);
	}

}
