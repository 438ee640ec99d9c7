/**
 * Configuration of the coordination store.
 */
@NullMarked
package dev.sm.autoconfigure.coordination;

import org.jspecify.annotations.NullMarked;
