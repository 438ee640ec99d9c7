/**
 * Messages and timers. They are rows of {@code MessageTable}, which {@code DeclaredInbox}
 * writes for senders and passes to its listener. The owner of a key learns that it has
 * due rows from a sender's notice ({@code OwnerNotifier}) or from a {@code Poll}.
 * {@code KeyTaskQueue} decides which key is served next, and {@code Dispatcher} delivers
 * its rows. {@code MessageRuntime} connects all this to the application and its shards.
 */
@NullMarked
package dev.sm.internal.message;

import org.jspecify.annotations.NullMarked;
