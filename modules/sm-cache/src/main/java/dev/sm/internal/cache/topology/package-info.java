/**
 * Decides under which bytes and on which node a key is stored. Begin with
 * {@link dev.sm.internal.cache.topology.Topology}. During a migration,
 * {@link dev.sm.internal.cache.topology.KeyMover} moves keys, and
 * {@link dev.sm.internal.cache.topology.MigratingRequest} finds a key that may be on
 * either of two nodes.
 */
@NullMarked
package dev.sm.internal.cache.topology;

import org.jspecify.annotations.NullMarked;
