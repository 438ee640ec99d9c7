/**
 * How the values of state, calls, messages and the cache become JSON.
 */
@NullMarked
package dev.sm.json;

import org.jspecify.annotations.NullMarked;
