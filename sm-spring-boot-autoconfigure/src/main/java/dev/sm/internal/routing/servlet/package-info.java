/**
 * Forwarding of requests to the owner of their shard in Spring MVC.
 */
@NullMarked
package dev.sm.internal.routing.servlet;

import org.jspecify.annotations.NullMarked;
