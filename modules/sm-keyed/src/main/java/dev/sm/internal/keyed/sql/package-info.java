/**
 * What the tables of fences, state and messages share: the stored forms of names and
 * keys, and ways to execute statements.
 */
@NullMarked
package dev.sm.internal.keyed.sql;

import org.jspecify.annotations.NullMarked;
