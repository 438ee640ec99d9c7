/**
 * Application events about ownership, pools and requests of operators, and the timeline.
 */
@NullMarked
package dev.sm.event;

import org.jspecify.annotations.NullMarked;
