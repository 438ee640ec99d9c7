/**
 * What operators can see and do, through the actuator endpoints and the console alike.
 */
@NullMarked
package dev.sm.internal.operations.operator;

import org.jspecify.annotations.NullMarked;
