/**
 * The place of ownership in the lifecycle of a Spring application.
 */
@NullMarked
package dev.sm.internal.ownership.lifecycle;

import org.jspecify.annotations.NullMarked;
