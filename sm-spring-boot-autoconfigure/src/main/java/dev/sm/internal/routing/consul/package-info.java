/**
 * Service discovery with Spring Cloud Consul.
 */
@NullMarked
package dev.sm.internal.routing.consul;

import org.jspecify.annotations.NullMarked;
