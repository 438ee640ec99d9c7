/**
 * Replicated pools: quorum writes, hedged reads, and repair of missed writes.
 */
@NullMarked
package dev.sm.internal.cache.replication;

import org.jspecify.annotations.NullMarked;
