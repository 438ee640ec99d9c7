/**
 * Creation of pools from their settings, and changes at runtime.
 */
@NullMarked
package dev.sm.cache.bootstrap;

import org.jspecify.annotations.NullMarked;
