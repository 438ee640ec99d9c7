/**
 * Nodes in relational databases: {@code jdbc:}.
 */
@NullMarked
package dev.sm.internal.storage.jdbc;

import org.jspecify.annotations.NullMarked;
