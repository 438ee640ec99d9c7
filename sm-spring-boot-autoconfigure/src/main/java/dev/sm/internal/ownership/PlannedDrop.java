package dev.sm.internal.ownership;

import org.jspecify.annotations.Nullable;

/**
 * Drop that a {@link ShardCallback} may refuse with a {@link HandoffBlockedException}.
 *
 * @param nextSession the session of the next owner, or {@code null} if that is not known
 */
public record PlannedDrop(@Nullable String nextSession) {

}
