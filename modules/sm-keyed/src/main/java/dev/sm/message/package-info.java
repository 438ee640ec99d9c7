/**
 * Messages and timers for a key, which commit with your transaction and are handled at
 * the owner of the key.
 */
@NullMarked
package dev.sm.message;

import org.jspecify.annotations.NullMarked;
