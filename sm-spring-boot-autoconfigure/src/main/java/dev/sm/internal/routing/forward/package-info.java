/**
 * Forwards HTTP requests and WebSockets to the owner of their shard, in any web server.
 */
@NullMarked
package dev.sm.internal.routing.forward;

import org.jspecify.annotations.NullMarked;
