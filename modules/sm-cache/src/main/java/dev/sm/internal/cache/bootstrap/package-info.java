/**
 * Creates the pools from their settings, and changes them at runtime when the
 * configuration is refreshed or a migration is requested. Begin with
 * {@link dev.sm.internal.cache.bootstrap.Pools}.
 */
@NullMarked
package dev.sm.internal.cache.bootstrap;

import org.jspecify.annotations.NullMarked;
