/**
 * Nodes in the memory of this JVM: {@code memory:}.
 */
@NullMarked
package dev.sm.internal.storage.memory;

import org.jspecify.annotations.NullMarked;
