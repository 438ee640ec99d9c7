/**
 * Commits the durable writes of several keys together, whatever each of them carries.
 */
@NullMarked
package dev.sm.internal.state.group;

import org.jspecify.annotations.NullMarked;
