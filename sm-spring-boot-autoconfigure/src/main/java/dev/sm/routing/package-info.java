/**
 * Routing of keys and shards to their owners.
 */
@NullMarked
package dev.sm.routing;

import org.jspecify.annotations.NullMarked;
