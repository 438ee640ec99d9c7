/**
 * The coordination store on Consul.
 * <p>
 * The reasons for the design are in {@code design/decisions/0009-consul-by-polling.md}.
 */
@NullMarked
package dev.sm.internal.coordination.consul;

import org.jspecify.annotations.NullMarked;
