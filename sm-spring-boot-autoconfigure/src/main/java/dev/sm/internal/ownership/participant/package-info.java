/**
 * The participant, which registers, calls handlers, and reports its status.
 */
@NullMarked
package dev.sm.internal.ownership.participant;

import org.jspecify.annotations.NullMarked;
