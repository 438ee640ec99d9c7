/**
 * The coordination store on Consul.
 */
@NullMarked
package dev.sm.internal.coordination.consul;

import org.jspecify.annotations.NullMarked;
