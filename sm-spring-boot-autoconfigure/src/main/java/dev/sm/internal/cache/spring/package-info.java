/**
 * Storage of Spring Data Redis' caches in pools.
 */
@NullMarked
package dev.sm.internal.cache.spring;

import org.jspecify.annotations.NullMarked;
