package dev.sm.internal.routing;

import dev.sm.routing.ShardRouter;

/**
 * The router that sm itself uses. It stays when a test replaces sm's {@link ShardRouter}
 * bean by a mock.
 *
 * @param router sm's own, or the one that the application declares
 */
public record InternalRouter(ShardRouter router) {

}
