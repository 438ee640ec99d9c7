/**
 * A value for each key, which is stored in your database and read from the memory of the
 * instance that owns the key. Begin with {@link dev.sm.state.KeyedStates}.
 */
@NullMarked
package dev.sm.state;

import org.jspecify.annotations.NullMarked;
