/**
 * State for each key, which lives on the key's owner.
 */
@NullMarked
package dev.sm.state;

import org.jspecify.annotations.NullMarked;
