/**
 * What all users of a database share: the SQL dialect, statements, and connections.
 */
@NullMarked
package dev.sm.internal.jdbc;

import org.jspecify.annotations.NullMarked;
