package dev.sm.internal.operations.console;

import org.jspecify.annotations.Nullable;

/**
 * Details of one shard, for the page. Immutable.
 *
 * @param since when it got its owner, in milliseconds since 1970, or {@code null} if that
 * was before this instance started to watch
 */
record ShardAnswer(String service, String shard, @Nullable Long since) {
}
