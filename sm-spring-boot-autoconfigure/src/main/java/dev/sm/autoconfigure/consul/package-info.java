/**
 * Service discovery with Consul.
 */
@NullMarked
package dev.sm.autoconfigure.consul;

import org.jspecify.annotations.NullMarked;
