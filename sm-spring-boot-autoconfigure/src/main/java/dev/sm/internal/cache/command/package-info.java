/**
 * Requests for keys: validation of arguments, encoding, and grouping by node.
 */
@NullMarked
package dev.sm.internal.cache.command;

import org.jspecify.annotations.NullMarked;
