/**
 * JSON from which a value comes back as it was, for the cache and for state.
 */
@NullMarked
package dev.sm.internal.json;

import org.jspecify.annotations.NullMarked;
