package dev.sm.internal.storage;

import java.util.concurrent.CompletableFuture;

import dev.sm.storage.NodeStorage;

/**
 * Future of a response that the caller's own thread reads. Only
 * {@link NodeStorage#executeBlocking} may return one.
 */
public abstract class CallerReadFuture<R> extends CompletableFuture<R> {

	/**
	 * Reads the response, and blocks for a small part of the node's timeout at most. If
	 * the future is not complete afterwards, another thread completes it. Call this
	 * exactly once; it does not throw.
	 */
	public abstract void read();

}
