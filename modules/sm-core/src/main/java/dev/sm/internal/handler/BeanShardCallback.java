package dev.sm.internal.handler;

import java.util.Collection;
import java.util.Map;

import dev.sm.internal.ownership.ShardCallback;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * Shard callback that calls the methods of a handler bean. The resources that the handler
 * has returned start after it has added the shard, and stop before it drops the shard.
 */
final class BeanShardCallback implements ShardCallback {

	private final String description;

	private final Map<HandlerEvent, HandlerMethod> methods;

	private final ShardResources resources;

	private final @Nullable ShardIdsMethod ids;

	BeanShardCallback(String service, String description, HandlerMethods methods, ShardResources resources) {
		this.description = description;
		this.methods = methods.byEvent();
		this.resources = resources;
		HandlerMethod ids = this.methods.get(HandlerEvent.IDS);
		this.ids = (ids != null) ? new ShardIdsMethod(service, ids) : null;
	}

	@Override
	public @Nullable Collection<ShardSpec> shards() throws Exception {
		return (this.ids != null) ? this.ids.call() : null;
	}

	@Override
	public boolean prepares() {
		return this.methods.containsKey(HandlerEvent.PREPARE);
	}

	@Override
	public void prepare(Shard shard) throws Exception {
		call(HandlerEvent.PREPARE, shard);
	}

	@Override
	public void add(Shard shard) throws Exception {
		Object returned = call(HandlerEvent.ADD, shard);
		// An interrupt that the add has ignored must not fail the start of its result.
		Thread.interrupted();
		this.resources.start(shard, returned);
	}

	@Override
	public void drop(Shard shard) throws Exception {
		this.resources.stop(shard);
		call(HandlerEvent.DROP, shard);
	}

	/** Calls the handler only if it may have loaded something for the shard. */
	@Override
	public void discard(Shard shard) throws Exception {
		if (prepares()) {
			call(HandlerEvent.DROP, shard);
		}
	}

	@Override
	public double load(Shard shard) throws Exception {
		return (call(HandlerEvent.LOAD, shard) instanceof Number number) ? number.doubleValue() : Double.NaN;
	}

	private @Nullable Object call(HandlerEvent event, Shard shard) throws Exception {
		HandlerMethod method = this.methods.get(event);
		return (method != null) ? method.invoke(shard) : null;
	}

	@Override
	public String toString() {
		return this.description;
	}

}
