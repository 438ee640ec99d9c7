package dev.sm.internal.storage.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.internal.storage.NodeErrors;
import dev.sm.internal.storage.memory.MemoryStore.Change;
import dev.sm.storage.Fence;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyValue;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.TimeToLive;
import dev.sm.storage.ValueWithTtl;
import org.jspecify.annotations.Nullable;

/**
 * Client of a memory node, which executes commands on a {@link MemoryStore} on the
 * calling thread.
 */
final class MemoryNode implements NodeStorage, NodeCommand.Visitor<Object, RuntimeException> {

	private final String id;

	private final MemoryStore store;

	private final Runnable onClose;

	private final AtomicBoolean closed = new AtomicBoolean();

	MemoryNode(String id, MemoryStore store, Runnable onClose) {
		this.id = id;
		this.store = store;
		this.onClose = onClose;
	}

	@Override
	@SuppressWarnings("unchecked")
	public <R> CompletionStage<R> execute(NodeCommand<R> command) {
		if (this.closed.get()) {
			return CompletableFuture.failedFuture(NodeErrors.closed(this.id));
		}
		try {
			return CompletableFuture.completedFuture((R) apply(command));
		}
		catch (NodeException ex) {
			return CompletableFuture.failedFuture(ex);
		}
	}

	private Object apply(NodeCommand<?> command) {
		Fence fence = command.fence();
		return (fence == null) ? command.accept(this) : this.store.runFenced(fence, () -> command.accept(this))
			.orElseThrow(() -> new FencedOffException(this.id, fence));
	}

	@Override
	public List<byte @Nullable []> get(NodeCommand.Get get) {
		List<byte @Nullable []> values = new ArrayList<>(get.keys().size());
		for (byte[] key : get.keys()) {
			Item item = this.store.get(key);
			values.add((item != null) ? item.value() : null);
		}
		return values;
	}

	@Override
	public Boolean put(NodeCommand.Put put) {
		for (KeyValue entry : put.entries()) {
			Item item = new Item(entry.value(), expiryMonotonicMillis(put.ttl()));
			this.store.update(entry.key(), (stored) -> new Change<>(item, true));
		}
		return true;
	}

	@Override
	public Boolean putIfAbsent(NodeCommand.PutIfAbsent put) {
		Item item = new Item(put.entry().value(), expiryMonotonicMillis(put.ttl()));
		return this.store.update(put.entry().key(),
				(stored) -> (stored != null) ? new Change<>(stored, false) : new Change<>(item, true));
	}

	@Override
	public Long delete(NodeCommand.Delete delete) {
		long existed = 0;
		for (byte[] key : delete.keys()) {
			boolean removed = this.store.update(key, (stored) -> new Change<>(null, stored != null));
			if (removed) {
				existed++;
			}
		}
		return existed;
	}

	@Override
	public Long increment(NodeCommand.Increment increment) {
		long expiresAtMonotonicMillis = expiryMonotonicMillis(increment.ttl());
		return this.store.update(increment.key(), (stored) -> {
			long sum = DecimalNumbers.add(this.id, (stored != null) ? stored.value() : null, increment.delta());
			return new Change<>(new Item(DecimalNumbers.encode(sum),
					(stored != null) ? stored.expiresAtMonotonicMillis() : expiresAtMonotonicMillis), sum);
		});
	}

	@Override
	public Boolean expire(NodeCommand.Expire expire) {
		long expiresAtMonotonicMillis = expiryMonotonicMillis(expire.ttl());
		return this.store.update(expire.key(), (stored) -> (stored != null)
				? new Change<>(new Item(stored.value(), expiresAtMonotonicMillis), true) : new Change<>(null, false));
	}

	@Override
	public Boolean replace(NodeCommand.Replace replace) {
		byte[] value = replace.value();
		Item item = (value != null) ? new Item(value, expiryMonotonicMillis(replace.ttl())) : null;
		return this.store.update(replace.key(),
				(stored) -> (stored != null && Arrays.equals(stored.value(), replace.expected()))
						? new Change<>(item, true) : new Change<>(stored, false));
	}

	@Override
	public ValueWithTtl getWithTtl(NodeCommand.GetWithTtl get) {
		Item item = this.store.get(get.key());
		if (item == null) {
			return ValueWithTtl.ABSENT;
		}
		boolean never = item.expiresAtMonotonicMillis() == Item.NEVER_MONOTONIC_MILLIS;
		return new ValueWithTtl(item.value(),
				never ? KeyCopy.NEVER : Math.max(1, item.expiresAtMonotonicMillis() - this.store.nowMonotonicMillis()));
	}

	@Override
	public Object multiGetWithTtl(NodeCommand.MultiGetWithTtl get) {
		throw NodeErrors.unsupported(this.id, get);
	}

	@Override
	public Boolean raiseFence(NodeCommand.RaiseFence raise) {
		// Nothing is left to do: apply() raises the fence of every command.
		return true;
	}

	@Override
	public Object scan(NodeCommand.Scan scan) {
		return MemoryScan.page(this.id, this.store, scan);
	}

	@Override
	public Boolean ping(NodeCommand.Ping ping) {
		return true;
	}

	@Override
	public Object resp(NodeCommand.Resp resp) {
		throw NodeErrors.unsupported(this.id, resp);
	}

	@Override
	public Object migration(MigrationCommand<?> command) {
		return new MemoryMigration(this.id, this.store, this::apply).execute(command);
	}

	private long expiryMonotonicMillis(@Nullable Duration ttl) {
		return (ttl != null) ? this.store.nowMonotonicMillis() + TimeToLive.toMillis(ttl) : Item.NEVER_MONOTONIC_MILLIS;
	}

	@Override
	public void close() {
		if (this.closed.compareAndSet(false, true)) {
			this.onClose.run();
		}
	}

	@Override
	public String toString() {
		return "MemoryNode[" + this.id + "]";
	}

}
