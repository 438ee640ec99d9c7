/**
 * Auto-configuration of endpoints, console, health, metrics, observations and events.
 */
@NullMarked
package dev.sm.autoconfigure.operations;

import org.jspecify.annotations.NullMarked;
