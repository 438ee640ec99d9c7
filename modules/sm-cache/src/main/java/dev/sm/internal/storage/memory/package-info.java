/**
 * Nodes in the memory of this JVM, with the URL scheme {@code memory:}. Begin with {@code
 * MemoryNode}, which executes commands on a {@code MemoryStore}.
 */
@NullMarked
package dev.sm.internal.storage.memory;

import org.jspecify.annotations.NullMarked;
