/**
 * Forwarding of requests to the owner of their shard in Spring WebFlux.
 */
@NullMarked
package dev.sm.routing.webflux;

import org.jspecify.annotations.NullMarked;
