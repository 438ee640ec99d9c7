/**
 * Integration with Spring's cache abstraction: caches that store their entries in pools.
 */
@NullMarked
package dev.sm.internal.cache.spring;

import org.jspecify.annotations.NullMarked;
