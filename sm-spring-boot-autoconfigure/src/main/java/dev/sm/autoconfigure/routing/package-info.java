/**
 * Auto-configuration of request forwarding, HTTP clients and service discovery.
 */
@NullMarked
package dev.sm.autoconfigure.routing;

import org.jspecify.annotations.NullMarked;
