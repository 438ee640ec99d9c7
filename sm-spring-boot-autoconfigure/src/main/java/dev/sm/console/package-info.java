/**
 * The web console, which sends the current state to browsers.
 */
@NullMarked
package dev.sm.console;

import org.jspecify.annotations.NullMarked;
