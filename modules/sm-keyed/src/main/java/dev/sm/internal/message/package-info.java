/**
 * Messages and timers. They are rows of {@code MessageTable}, which {@code InboxSender}
 * writes and {@code InboxDeliverer} passes to a listener. The owner of a key learns that
 * it has due rows from a sender's notice ({@code OwnerNotifier}) or from a {@code Poll}.
 * {@code KeyTaskQueue} decides which key is served next, {@code Dispatcher} starts its
 * task, and {@code TaskRunner} runs it. {@code MessageRuntime} connects all this to the
 * application and its shards.
 * <p>
 * Code that changes or deletes rows must respect these rules:
 * <ul>
 * <li>The owner reads several messages of a key ahead. Deleting a row rolls a
 * transactional listener back, but does not stop an at-least-once listener.
 * <li>What a state's change sends waits in its {@code Outbox}, and is not a row yet.
 * <li>Delete rows by their primary key. On MySQL, a range also locks the gaps that
 * senders insert into.
 * <li>Later messages may be parked behind a key's first one. Whoever removes that one
 * must wake the next, and notify the owner.
 * <li>Use {@code MessageDatabase.write}, which refuses a transaction on another database.
 * <li>Run each statement that looks for rows through {@code IndexedStatements}.
 * </ul>
 */
@NullMarked
package dev.sm.internal.message;

import org.jspecify.annotations.NullMarked;
