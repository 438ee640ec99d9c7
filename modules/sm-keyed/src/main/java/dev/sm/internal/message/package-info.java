/**
 * Messages and timers. They are rows of {@code MessageTable}, which {@code InboxSender}
 * writes and {@code InboxDeliverer} passes to a listener. The owner of a key learns that
 * it has due rows from a sender's notice ({@code OwnerNotifier}) or from a {@code Poll}.
 * {@code KeyTaskQueue} decides which key is served next, {@code Dispatcher} starts its
 * task, and {@code TaskRunner} runs it. {@code MessageRuntime} connects all this to the
 * application and its shards.
 * <p>
 * Code that changes or deletes rows must respect the rules of the package {@code table},
 * and these:
 * <ul>
 * <li>The owner reads several messages of a key ahead. Deleting a row rolls a
 * transactional listener back, but does not stop an at-least-once listener.
 * <li>What a state's change sends waits in its {@code Outbox}, and is not a row yet.
 * </ul>
 * <p>
 * The reasons for the design are in {@code design/decisions/0020-messages.md}.
 */
@NullMarked
package dev.sm.internal.message;

import org.jspecify.annotations.NullMarked;
