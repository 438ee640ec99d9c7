/**
 * HTTP clients that send requests directly to the owners of keys.
 */
@NullMarked
package dev.sm.routing.client;

import org.jspecify.annotations.NullMarked;
