package dev.sm.internal.services.pushgateway;

/**
 * One Pushgateway's copy of a group of metrics.
 *
 * @param node the gateway, as host and port
 * @param pushedAtEpochSeconds the time of the last push, in seconds since 1970
 * @param metrics the metrics in Prometheus's text format, or {@code ""} if the caller did
 * not ask for them
 */
record GroupCopy(String node, GroupKey key, double pushedAtEpochSeconds, String metrics) {

}
