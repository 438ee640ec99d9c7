/**
 * The table of messages and timers, with its rows and the results of its queries.
 * {@code MessageTable} is the entry point, and has one class for the SQL of each subject.
 * This package knows nothing of listeners or of their delivery.
 * <p>
 * Code that changes or deletes rows must respect these rules:
 * <ul>
 * <li>Delete rows by their primary key. On MySQL, a range also locks the gaps that
 * senders insert into.
 * <li>Later messages may be parked behind a key's first one. Whoever removes that one
 * must wake the next, and notify the owner.
 * <li>Use {@code MessageDatabase.write}, which rejects a transaction on another database.
 * <li>Run each statement that looks for rows through {@code IndexedStatements}.
 * </ul>
 * <p>
 * The reasons for the design are in {@code design/decisions/0020-messages.md}.
 */
@NullMarked
package dev.sm.internal.message.table;

import org.jspecify.annotations.NullMarked;
