/**
 * Service discovery with Spring Cloud Consul.
 */
@NullMarked
package dev.sm.internal.loadbalancer.consul;

import org.jspecify.annotations.NullMarked;
