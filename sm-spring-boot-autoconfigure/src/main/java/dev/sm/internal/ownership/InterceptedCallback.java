package dev.sm.internal.ownership;

import dev.sm.internal.ownership.ShardCallInterceptor.Event;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Callback whose calls an interceptor gets first.
 */
final class InterceptedCallback extends ForwardingCallback {

	private final ShardCallInterceptor interceptor;

	InterceptedCallback(ShardCallback delegate, ShardCallInterceptor interceptor) {
		super(delegate);
		this.interceptor = interceptor;
	}

	@Override
	public void prepare(Shard shard) throws Exception {
		intercept(Event.PREPARE, shard, () -> this.delegate.prepare(shard));
	}

	@Override
	public void add(Shard shard) throws Exception {
		intercept(Event.ADD, shard, () -> this.delegate.add(shard));
	}

	@Override
	public void add(Shard shard, byte[] state) throws Exception {
		intercept(Event.ADD, shard, () -> this.delegate.add(shard, state));
	}

	@Override
	public byte @Nullable [] release(Shard shard) throws Exception {
		return this.interceptor.intercept(Event.DROP, shard, () -> this.delegate.release(shard));
	}

	@Override
	public void drop(Shard shard) throws Exception {
		intercept(Event.DROP, shard, () -> this.delegate.drop(shard));
	}

	@Override
	public void discard(Shard shard) throws Exception {
		intercept(Event.DISCARD, shard, () -> this.delegate.discard(shard));
	}

	private void intercept(Event event, Shard shard, StatelessCall call) throws Exception {
		this.interceptor.intercept(event, shard, () -> {
			call.run();
			return null;
		});
	}

	/** Call that returns no state. */
	@FunctionalInterface
	private interface StatelessCall {

		void run() throws Exception;

	}

}
