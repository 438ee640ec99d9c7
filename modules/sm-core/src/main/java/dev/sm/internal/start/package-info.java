/**
 * The exception with which any package makes the startup fail and says what to change,
 * and the parsing of names and hosts in the configuration.
 */
@NullMarked
package dev.sm.internal.start;

import org.jspecify.annotations.NullMarked;
