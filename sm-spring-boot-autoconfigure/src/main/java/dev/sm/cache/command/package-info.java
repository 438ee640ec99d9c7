/**
 * Requests for keys: validation of arguments, encoding, and grouping by node.
 */
@NullMarked
package dev.sm.cache.command;

import org.jspecify.annotations.NullMarked;
