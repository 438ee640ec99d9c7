/**
 * Publishes the application events, and keeps the timeline that the console shows.
 */
@NullMarked
package dev.sm.internal.operations.event;

import org.jspecify.annotations.NullMarked;
