/**
 * Default codec, which stores values as JSON.
 */
@NullMarked
package dev.sm.cache.json;

import org.jspecify.annotations.NullMarked;
