/**
 * Shows who owns the shards of a service, and changes that.
 * {@link dev.sm.manager.ShardManager} explains the terms.
 */
@NullMarked
package dev.sm.manager;

import org.jspecify.annotations.NullMarked;
