/**
 * The {@code sm.*} metrics.
 */
@NullMarked
package dev.sm.internal.operations.metrics;

import org.jspecify.annotations.NullMarked;
