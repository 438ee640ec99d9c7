/**
 * Annotations for beans that handle shards.
 */
@NullMarked
package dev.sm.handler;

import org.jspecify.annotations.NullMarked;
