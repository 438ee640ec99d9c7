/**
 * Creates the pools from their settings, and changes them at runtime when the
 * configuration is refreshed or a migration is requested. Begin with
 * {@link dev.sm.internal.cache.bootstrap.Pools}.
 * <p>
 * The reasons for the design are in {@code design/decisions/0013-short-starts.md}.
 */
@NullMarked
package dev.sm.internal.cache.bootstrap;

import org.jspecify.annotations.NullMarked;
