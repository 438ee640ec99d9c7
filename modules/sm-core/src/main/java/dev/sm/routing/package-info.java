/**
 * Tells which instance owns a key. Begin with {@link dev.sm.routing.ShardRouter}.
 */
@NullMarked
package dev.sm.routing;

import org.jspecify.annotations.NullMarked;
