/** The default codec, {@code JsonCacheCodec}, which stores values as JSON. */
@NullMarked
package dev.sm.internal.cache.json;

import org.jspecify.annotations.NullMarked;
