package dev.sm.internal.ownership;

import java.util.Collection;

import dev.sm.shard.Shard;
import dev.sm.shard.ShardLoad;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Base class for callbacks that forward every call to another callback.
 */
public abstract class ForwardingCallback implements ShardCallback {

	/** The callback that receives the calls. */
	protected final ShardCallback delegate;

	protected ForwardingCallback(ShardCallback delegate) {
		this.delegate = delegate;
	}

	@Override
	public @Nullable Collection<ShardSpec> shards() throws Exception {
		return this.delegate.shards();
	}

	@Override
	public void prepare(Shard shard) throws Exception {
		this.delegate.prepare(shard);
	}

	@Override
	public void add(Shard shard) throws Exception {
		this.delegate.add(shard);
	}

	@Override
	public void add(Shard shard, byte[] state) throws Exception {
		this.delegate.add(shard, state);
	}

	@Override
	public byte @Nullable [] release(Shard shard) throws Exception {
		return this.delegate.release(shard);
	}

	@Override
	public boolean keep(Shard shard, byte[] state) throws Exception {
		return this.delegate.keep(shard, state);
	}

	@Override
	public void drop(Shard shard) throws Exception {
		this.delegate.drop(shard);
	}

	@Override
	public void discard(Shard shard) throws Exception {
		this.delegate.discard(shard);
	}

	@Override
	public ShardLoad load(Shard shard) throws Exception {
		return this.delegate.load(shard);
	}

	@Override
	public HandoffSupport handoffSupport() {
		return this.delegate.handoffSupport();
	}

	@Override
	public String toString() {
		return this.delegate.toString();
	}

}
