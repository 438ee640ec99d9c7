/**
 * Configuration of Spring Cloud LoadBalancer.
 */
@NullMarked
package dev.sm.autoconfigure.loadbalancer;

import org.jspecify.annotations.NullMarked;
