/**
 * A proxy for Prometheus Pushgateways, which sends each group of metrics to one gateway
 * and removes outdated copies from the others.
 */
@NullMarked
package dev.sm.internal.services.pushgateway;

import org.jspecify.annotations.NullMarked;
