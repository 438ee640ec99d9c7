package dev.sm.internal.ownership.runtime;

import java.util.function.Consumer;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.ownership.HandoffBlockedException;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceEvent.InvocationDone;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * One call of a handler, which the event loop can interrupt when it times out. The thread
 * is interrupted only while the handler runs, because it goes on to other calls
 * afterwards. Thread-safe.
 */
final class Invocation implements Runnable {

	private final ServiceAction.Invoke action;

	private final ShardCallback callback;

	private final AddedShards shards;

	private final Consumer<Throwable> failed;

	private final Consumer<InvocationDone> done;

	private @Nullable Thread thread;

	private boolean cancelled;

	/**
	 * @param failed receives the exception of a failed call
	 * @param done is called once, after the call has returned
	 */
	Invocation(ServiceAction.Invoke action, ShardCallback callback, AddedShards shards, Consumer<Throwable> failed,
			Consumer<InvocationDone> done) {
		this.action = action;
		this.callback = callback;
		this.shards = shards;
		this.failed = failed;
		this.done = done;
	}

	@Override
	public void run() {
		long id = this.action.invocationId();
		this.done
			.accept(begin() ? call(id, this.action.shard()) : new InvocationDone(id, "cancelled before it started"));
	}

	synchronized void interrupt() {
		this.cancelled = true;
		if (this.thread != null) {
			this.thread.interrupt();
		}
	}

	/**
	 * Returns false if the call was cancelled while it was queued. A drop runs even then,
	 * because the handler must get to release what it has added.
	 */
	private synchronized boolean begin() {
		if (this.cancelled && this.action.call() != ServiceAction.Call.DROP) {
			return false;
		}
		this.thread = Thread.currentThread();
		return true;
	}

	private synchronized void end() {
		this.thread = null;
		// Clear a late interrupt, which would otherwise hit this thread's next call.
		Thread.interrupted();
	}

	private InvocationDone call(long id, Shard shard) {
		try {
			switch (this.action.call()) {
				case PREPARE -> this.callback.prepare(shard);
				case ADD -> this.shards.add(shard);
				case DISCARD -> this.callback.discard(shard);
				case DROP -> this.shards.drop(shard);
			}
			return new InvocationDone(id, null);
		}
		catch (HandoffBlockedException ex) {
			return new InvocationDone(id, String.valueOf(ex.getMessage()), true);
		}
		catch (Throwable ex) {
			this.failed.accept(ex);
			return new InvocationDone(id, ex.getClass().getSimpleName() + ": " + Futures.reason(ex));
		}
		finally {
			end();
		}
	}

}
