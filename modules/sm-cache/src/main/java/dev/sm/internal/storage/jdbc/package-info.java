/**
 * Cache nodes that keep their entries in a relational database, and have a {@code jdbc:}
 * URL. Begin with {@link dev.sm.internal.storage.jdbc.JdbcNode}, which queues and retries
 * commands, and then read {@link dev.sm.internal.storage.jdbc.JdbcCommands}, which runs
 * each in a transaction.
 * <p>
 * The reasons for the design are in {@code design/decisions/0012-jdbc-writer-leases.md}.
 */
@NullMarked
package dev.sm.internal.storage.jdbc;

import org.jspecify.annotations.NullMarked;
