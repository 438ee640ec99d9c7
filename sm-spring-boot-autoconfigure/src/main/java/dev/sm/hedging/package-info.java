/**
 * Hedged requests: when to send a second request, and how often at most.
 */
@NullMarked
package dev.sm.hedging;

import org.jspecify.annotations.NullMarked;
