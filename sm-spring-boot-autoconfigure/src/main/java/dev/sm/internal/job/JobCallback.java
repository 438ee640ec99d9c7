package dev.sm.internal.job;

import java.util.Collection;
import java.util.concurrent.CompletionStage;

import dev.sm.internal.ownership.Offer;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the callback of a service's shard handler, so that a shard's jobs start after the
 * handler has added the shard, and stop before the handler drops it.
 *
 * @param handler the service's handler, or {@link ShardCallback#NONE}
 * @param offered the single jobs that this instance offers to run, each as a shard; empty
 * for a service whose jobs run for the application's own shards
 */
record JobCallback(ShardCallback handler, JobDriver driver, Offer offered) implements ShardCallback {

	@Override
	public void add(Shard shard) throws Exception {
		long ownedAt = this.driver.now();
		this.handler.add(shard);
		this.driver.add(shard, ownedAt);
	}

	@Override
	public CompletionStage<?> quiesce(Shard shard) {
		return this.driver.quiesce(shard);
	}

	@Override
	public void drop(Shard shard) throws Exception {
		this.driver.drop(shard);
		this.handler.drop(shard);
	}

	@Override
	public boolean prepares() {
		return this.handler.prepares();
	}

	@Override
	public @Nullable Collection<ShardSpec> shards() throws Exception {
		return this.handler.shards();
	}

	@Override
	public void prepare(Shard shard) throws Exception {
		this.handler.prepare(shard);
	}

	@Override
	public void discard(Shard shard) throws Exception {
		this.handler.discard(shard);
	}

	@Override
	public double load(Shard shard) throws Exception {
		return this.handler.load(shard);
	}

	@Override
	public String toString() {
		return ShardCallback.NONE.equals(this.handler) ? "of @ShardScheduled methods" : this.handler.toString();
	}

}
