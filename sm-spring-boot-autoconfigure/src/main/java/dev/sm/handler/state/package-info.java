/**
 * Transfer of shards' states from one owner to the next.
 */
@NullMarked
package dev.sm.handler.state;

import org.jspecify.annotations.NullMarked;
