/**
 * Forwarding of requests to the owner of their shard in Spring WebFlux.
 */
@NullMarked
package dev.sm.internal.routing.reactive;

import org.jspecify.annotations.NullMarked;
