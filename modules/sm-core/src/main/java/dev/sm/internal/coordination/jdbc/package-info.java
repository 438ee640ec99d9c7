/**
 * The coordination store in a relational database.
 */
@NullMarked
package dev.sm.internal.coordination.jdbc;

import org.jspecify.annotations.NullMarked;
