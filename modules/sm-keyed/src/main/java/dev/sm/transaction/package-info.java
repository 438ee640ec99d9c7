/**
 * Transactions in the application's own database that commit only for the owner of a
 * shard.
 */
@NullMarked
package dev.sm.transaction;

import org.jspecify.annotations.NullMarked;
