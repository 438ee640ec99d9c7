/**
 * Moves the keys of a pool to new weights or a new continuum while the pool is in use.
 * Begin with {@link dev.sm.internal.cache.migration.Phase}, which explains the steps, and
 * then read {@link dev.sm.internal.cache.migration.MigrationParticipant}.
 * <p>
 * The current phase is one document in the coordination store. Every instance is a
 * <em>follower</em>: it routes its operations by that phase, and confirms when its
 * earlier operations have ended. One elected instance is also the <em>controller</em>: it
 * does the work of each step on the nodes, and then writes the next phase.
 * <p>
 * Instances do not learn of a phase at the same moment, so they cannot decide on their
 * own where a moving key is. Instead, each node keeps a <em>record</em> of the migration.
 * The key's old node checks that record atomically with each command, and then executes
 * the command, redirects it to the new node, or rejects it.
 */
@NullMarked
package dev.sm.internal.cache.migration;

import org.jspecify.annotations.NullMarked;
