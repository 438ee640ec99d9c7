package dev.sm.internal.message.table;

/**
 * The workers of one inbox on this instance. A worker delivers one key's messages, or one
 * batch.
 *
 * @param busy how many work for this inbox now
 * @param total how many the inbox has of its own, or how many all inboxes share
 */
public record InboxWorkers(int busy, int total, boolean shared) {
}
