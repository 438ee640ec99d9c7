/**
 * Creation of pools from their settings, and changes at runtime.
 */
@NullMarked
package dev.sm.internal.cache.bootstrap;

import org.jspecify.annotations.NullMarked;
