/**
 * Application events about ownership, pools and the requests of operators.
 */
@NullMarked
package dev.sm.event;

import org.jspecify.annotations.NullMarked;
