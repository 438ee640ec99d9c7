package dev.sm.internal.routing.reactive;

import java.util.function.Supplier;

import dev.sm.internal.routing.forward.TargetResolver;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

import org.springframework.http.server.RequestPath;

/**
 * Request that this instance serves, in the context of its subscriber.
 *
 * @param target the shard that it is served for, or {@code null} if it had no key when it
 * arrived
 * @param shard that shard, if this instance owns it
 * @param forwardAfterLoss sends the request to the next owner, because this instance has
 * lost the shard before it did anything
 */
record LocalRequest(RequestPath originalPath, TargetResolver.@Nullable Target target, @Nullable Shard shard,
		Supplier<Mono<Void>> forwardAfterLoss) {

}
