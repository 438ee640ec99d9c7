/**
 * Routes the requests of a controller method to the owner of their key.
 */
@NullMarked
package dev.sm.routing.web;

import org.jspecify.annotations.NullMarked;
