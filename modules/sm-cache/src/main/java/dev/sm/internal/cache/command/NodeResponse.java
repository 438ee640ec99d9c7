package dev.sm.internal.cache.command;

import org.jspecify.annotations.Nullable;

/**
 * Response of one node to its part of a request, or the reason for its failure.
 *
 * @param response the response, or {@code null} if the node failed
 * @param failure the reason for the failure, or {@code null}
 */
public record NodeResponse<R>(KeyGroup group, @Nullable R response, @Nullable Throwable failure) {

}
