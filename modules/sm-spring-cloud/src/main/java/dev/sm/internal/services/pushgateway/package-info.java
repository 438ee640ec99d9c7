/**
 * A proxy for Prometheus Pushgateways, which sends each group of metrics to one gateway
 * and removes outdated copies from the others.
 * <p>
 * Begin with {@code PushgatewayHandler}, which forwards a push to the gateway that {@code
 * PushgatewayRouter} selects. When gateways come or go, groups move and leave copies
 * behind, which Prometheus would go on scraping. {@code PushgatewayRingManager} decides
 * which gateways are active, and {@code CleanUp} deletes the older copies. {@code
 * GroupMover} takes a group's metrics along before a POST adds to them, and
 * {@code GroupLocks} keeps other requests for the group out meanwhile.
 */
@NullMarked
package dev.sm.internal.services.pushgateway;

import org.jspecify.annotations.NullMarked;
