/**
 * The web console, which sends the current state to browsers.
 */
@NullMarked
package dev.sm.internal.operations.console;

import org.jspecify.annotations.NullMarked;
