/**
 * Operations on the shards of a service: what is held, who owns what, adding, moving and
 * draining.
 */
@NullMarked
package dev.sm.manager;

import org.jspecify.annotations.NullMarked;
