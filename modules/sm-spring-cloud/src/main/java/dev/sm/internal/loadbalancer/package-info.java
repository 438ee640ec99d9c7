/**
 * Integration with Spring Cloud LoadBalancer, which routes requests to discovered
 * services by key.
 */
@NullMarked
package dev.sm.internal.loadbalancer;

import org.jspecify.annotations.NullMarked;
