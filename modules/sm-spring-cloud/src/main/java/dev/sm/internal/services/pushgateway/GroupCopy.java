package dev.sm.internal.services.pushgateway;

/**
 * What one gateway has of a group.
 *
 * @param node the gateway, as host and port
 * @param pushedAt the time of the last push, in seconds since 1970
 * @param metrics the metrics in Prometheus's text format, or {@code ""} if the caller did
 * not ask for them
 */
record GroupCopy(String node, GroupKey key, double pushedAt, String metrics) {

}
