/**
 * Spring Data Redis on a pool. Spring's own connection builds the commands and converts
 * the replies; this package only decides where the commands go.
 */
@NullMarked
package dev.sm.internal.cache.redis;

import org.jspecify.annotations.NullMarked;
