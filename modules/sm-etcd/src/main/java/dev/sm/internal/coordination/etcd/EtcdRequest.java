package dev.sm.internal.coordination.etcd;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

import io.etcd.jetcd.Client;
import org.jspecify.annotations.Nullable;

/**
 * Request to etcd.
 *
 * @param name the name of the request, for messages
 * @param repeatable whether it may be sent again when its outcome is unknown
 * @param sessionId the session that it uses, or {@code null}
 */
record EtcdRequest<T>(String name, boolean repeatable, @Nullable String sessionId,
		Function<Client, CompletableFuture<T>> call) {

}
