package dev.sm.internal.cache.pool;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.command.SingleKeyRequest;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.ByteArrays;
import dev.sm.storage.KeyCommand;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Translates the commands of a pool into commands for its failover pool, with a key
 * prefix and a limited TTL. Each key is sent separately, because keys of one failed node
 * may belong to different nodes there.
 */
final class FailoverCommands {

	private final Pool target;

	/** The prefix of the pool's keys there. */
	private final byte[] prefix;

	/** The maximum TTL of its values. */
	private final Duration ttl;

	FailoverCommands(Pool target, byte[] prefix, Duration ttl) {
		this.target = target;
		this.prefix = prefix;
		this.ttl = ttl;
	}

	Pool target() {
		return this.target;
	}

	Duration ttl() {
		return this.ttl;
	}

	/**
	 * Returns a supplier that sends the command to the failover pool, or {@code null} if
	 * only the key's own node can execute it.
	 */
	@SuppressWarnings("unchecked")
	<R> @Nullable Supplier<CompletableFuture<R>> translate(PoolOperation operation, NodeCommand<R> command) {
		return (command instanceof KeyCommand<R> onKeys)
				? (Supplier<CompletableFuture<R>>) onKeys.accept(new Translator(this, operation)).orElse(null) : null;
	}

	/** Removes keys, and returns how many existed. */
	CompletableFuture<Long> delete(PoolOperation operation, List<byte[]> keys) {
		return sendAll(operation, keys, (key) -> new NodeCommand.Delete(List.of(prefixed(key)), null))
			.thenApply((responses) -> responses.stream().mapToLong(Long::longValue).sum());
	}

	private <E, R> CompletableFuture<List<R>> sendAll(PoolOperation operation, List<E> items,
			Function<E, NodeCommand<R>> command) {
		List<CompletableFuture<R>> sent = items.stream().map((item) -> send(operation, command.apply(item))).toList();
		return Futures.all(sent).thenApply((done) -> sent.stream().map(CompletableFuture::join).toList());
	}

	private <R> CompletableFuture<R> send(PoolOperation operation, NodeCommand<R> command) {
		byte[] key = command.keys().get(0);
		return this.target.dispatcher()
			.async(new SingleKeyRequest<>(operation, null, key, null, command, null, Function.identity()));
	}

	Duration capped(@Nullable Duration wanted) {
		return (wanted != null && wanted.compareTo(this.ttl) < 0) ? wanted : this.ttl;
	}

	private byte[] prefixed(byte[] key) {
		return ByteArrays.concat(this.prefix, key);
	}

	private KeyValue prefixed(KeyValue entry) {
		return new KeyValue(prefixed(entry.key()), entry.value());
	}

	/**
	 * Translates each kind of command. The failover pool does not know the value on the
	 * failed node, so it cannot execute a command that depends on that value, such as an
	 * increment. The conditional writes of a load are allowed, because at worst the value
	 * is loaded twice.
	 */
	private static final class Translator implements KeyCommand.KeyVisitor<Optional<Supplier<?>>, RuntimeException> {

		private final FailoverCommands to;

		private final PoolOperation operation;

		Translator(FailoverCommands to, PoolOperation operation) {
			this.to = to;
			this.operation = operation;
		}

		@Override
		public Optional<Supplier<?>> get(NodeCommand.Get get) {
			return Optional.of(() -> this.to
				.sendAll(this.operation, get.keys(), (key) -> NodeCommand.Get.of(this.to.prefixed(key)))
				.thenApply((responses) -> responses.stream().<byte @Nullable []>map((found) -> found.get(0)).toList()));
		}

		@Override
		public Optional<Supplier<?>> getWithTtl(NodeCommand.GetWithTtl get) {
			return Optional
				.of(() -> this.to.send(this.operation, new NodeCommand.GetWithTtl(this.to.prefixed(get.key()))));
		}

		@Override
		public Optional<Supplier<?>> put(NodeCommand.Put put) {
			Duration ttl = this.to.capped(put.ttl());
			return Optional.of(() -> this.to
				.sendAll(this.operation, put.entries(),
						(entry) -> new NodeCommand.Put(List.of(this.to.prefixed(entry)), ttl, null))
				.thenApply((responses) -> true));
		}

		@Override
		public Optional<Supplier<?>> delete(NodeCommand.Delete delete) {
			return Optional.of(() -> this.to.delete(this.operation, delete.keys()));
		}

		@Override
		public Optional<Supplier<?>> putIfAbsent(NodeCommand.PutIfAbsent put) {
			return forLoad(new NodeCommand.PutIfAbsent(this.to.prefixed(put.entry()), this.to.capped(put.ttl()), null));
		}

		@Override
		public Optional<Supplier<?>> replace(NodeCommand.Replace replace) {
			return forLoad(new NodeCommand.Replace(this.to.prefixed(replace.key()), replace.expected(), replace.value(),
					(replace.value() != null) ? this.to.capped(replace.ttl()) : null, null));
		}

		@Override
		public Optional<Supplier<?>> increment(NodeCommand.Increment increment) {
			return Optional.empty();
		}

		@Override
		public Optional<Supplier<?>> expire(NodeCommand.Expire expire) {
			return Optional.empty();
		}

		private Optional<Supplier<?>> forLoad(NodeCommand<?> command) {
			return (this.operation == PoolOperation.GET_OR_LOAD)
					? Optional.of(() -> this.to.send(this.operation, command)) : Optional.empty();
		}

	}

}
