/**
 * The keys and documents that ownership keeps in the coordination store, and their text
 * format. The previous and the next release must be able to read them too.
 * <p>
 * Begin with {@link dev.sm.internal.ownership.document.ServiceKeys}. A participant
 * announces itself in a {@code Registration}, gets its orders in an {@code
 * AssignmentDocument}, and answers in a {@code StatusDocument}. The last two can outgrow
 * one key, and are then split into chunks: see {@code ChunkHead} and {@code ShardChunks}.
 * <p>
 * The reasons for the design are in {@code design/decisions/0010-chunked-documents.md}.
 */
@NullMarked
package dev.sm.internal.ownership.document;

import org.jspecify.annotations.NullMarked;
