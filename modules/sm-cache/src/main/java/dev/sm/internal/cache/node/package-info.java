/**
 * A single node of a pool, and what protects callers when it fails: a circuit breaker, a
 * bulkhead, probes and timeouts. Begin with {@link dev.sm.internal.cache.node.PoolNode}.
 */
@NullMarked
package dev.sm.internal.cache.node;

import org.jspecify.annotations.NullMarked;
