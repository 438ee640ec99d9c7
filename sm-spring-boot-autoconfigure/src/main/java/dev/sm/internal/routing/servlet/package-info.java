/**
 * Forwards HTTP requests and WebSockets to the owner of their shard.
 */
@NullMarked
package dev.sm.internal.routing.servlet;

import org.jspecify.annotations.NullMarked;
