/**
 * Calls of keyed methods. {@link dev.sm.internal.call.KeyedMethodAdvisor} catches a call,
 * {@code CallClient} takes it to the owner of its key, and {@code CallHandler} runs it
 * there. The two talk through a {@link dev.sm.internal.peer.Peer}, also within one
 * instance, so that one instance behaves as many do.
 * <p>
 * The reasons for the design are in {@code design/decisions/0014-calls.md}.
 */
@NullMarked
package dev.sm.internal.call;

import org.jspecify.annotations.NullMarked;
