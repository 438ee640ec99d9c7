/**
 * Annotations for beans that handle shards, and the code that calls these beans.
 */
@NullMarked
package dev.sm.handler;

import org.jspecify.annotations.NullMarked;
