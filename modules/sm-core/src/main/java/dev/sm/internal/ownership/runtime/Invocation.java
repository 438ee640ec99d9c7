package dev.sm.internal.ownership.runtime;

import java.util.function.Consumer;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Futures;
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

	private final Runnable started;

	private final Consumer<Throwable> failed;

	private final Consumer<InvocationDone> done;

	private @Nullable Thread thread;

	/**
	 * @param started is called as soon as the call can be interrupted
	 * @param failed receives the exception of a failed call
	 * @param done is called once, after the call has returned
	 */
	Invocation(ServiceAction.Invoke action, ShardCallback callback, AddedShards shards, Runnable started,
			Consumer<Throwable> failed, Consumer<InvocationDone> done) {
		this.action = action;
		this.callback = callback;
		this.shards = shards;
		this.started = started;
		this.failed = failed;
		this.done = done;
	}

	@Override
	public void run() {
		begin();
		this.started.run();
		this.done.accept(call(this.action.invocationId(), this.action.shard()));
	}

	synchronized void interrupt() {
		if (this.thread != null) {
			this.thread.interrupt();
		}
	}

	private synchronized void begin() {
		this.thread = Thread.currentThread();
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
		catch (Throwable ex) {
			this.failed.accept(ex);
			Throwable root = (ex.getCause() != null) ? Causes.root(ex) : null;
			String cause = (root != null) ? ", caused by " + root.getClass().getSimpleName() : "";
			return new InvocationDone(id, ex.getClass().getSimpleName() + cause + ": "
					+ Futures.reason((root != null && root.getMessage() != null) ? root : ex));
		}
		finally {
			end();
		}
	}

}
