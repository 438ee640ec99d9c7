/**
 * Transfer of shards' states from one owner to the next.
 */
@NullMarked
package dev.sm.internal.state;

import org.jspecify.annotations.NullMarked;
