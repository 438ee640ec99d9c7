/**
 * Failure analyzers.
 */
@NullMarked
package dev.sm.autoconfigure.diagnostics;

import org.jspecify.annotations.NullMarked;
