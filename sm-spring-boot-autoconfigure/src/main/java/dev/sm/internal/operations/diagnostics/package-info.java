/**
 * Checks of the configuration, and the reports of a failed start.
 */
@NullMarked
package dev.sm.internal.operations.diagnostics;

import org.jspecify.annotations.NullMarked;
