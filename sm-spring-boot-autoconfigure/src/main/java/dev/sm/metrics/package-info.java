/**
 * The {@code sm.*} metrics.
 */
@NullMarked
package dev.sm.metrics;

import org.jspecify.annotations.NullMarked;
