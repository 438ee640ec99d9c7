/**
 * Helpers for starting and stopping sm together with a Spring application. Begin with
 * {@link dev.sm.internal.ownership.lifecycle.ShutdownPhases}, which gives the order in
 * which sm's parts stop.
 */
@NullMarked
package dev.sm.internal.ownership.lifecycle;

import org.jspecify.annotations.NullMarked;
