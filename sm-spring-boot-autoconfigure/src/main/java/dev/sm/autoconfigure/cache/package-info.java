/**
 * Configuration of pools, nodes and codecs.
 */
@NullMarked
package dev.sm.autoconfigure.cache;

import org.jspecify.annotations.NullMarked;
