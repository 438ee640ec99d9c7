/**
 * Forwarding of HTTP requests and WebSockets to the owner of their shard.
 */
@NullMarked
package dev.sm.routing.web;

import org.jspecify.annotations.NullMarked;
