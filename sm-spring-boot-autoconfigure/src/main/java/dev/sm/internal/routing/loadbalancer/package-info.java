/**
 * Integration with Spring Cloud LoadBalancer, which routes requests to discovered
 * services by key.
 */
@NullMarked
package dev.sm.internal.routing.loadbalancer;

import org.jspecify.annotations.NullMarked;
