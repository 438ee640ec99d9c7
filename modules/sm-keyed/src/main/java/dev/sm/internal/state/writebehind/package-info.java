/**
 * Write-behind states, whose updates change memory and reach the table later, in batches.
 */
@NullMarked
package dev.sm.internal.state.writebehind;

import org.jspecify.annotations.NullMarked;
