package dev.sm.internal.cache.pool;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.command.Request;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Translator of a pool's commands into commands for its failover pool. Each key is sent
 * on its own, with a prefix and a short TTL.
 *
 * @param prefix the prefix of the pool's keys there
 * @param ttl the maximum TTL of its values
 */
public record FailoverCommands(Pool target, byte[] prefix, Duration ttl) {

	static FailoverCommands of(String pool, Pool target, Duration ttl) {
		String prefix = target.settings().keyPrefix() + pool + "/";
		return new FailoverCommands(target, prefix.getBytes(StandardCharsets.UTF_8), ttl);
	}

	/** Whether a node other than the key's own can execute a command. */
	static boolean can(Operation operation, NodeCommand<?> command) {
		boolean decides = command instanceof NodeCommand.PutIfAbsent || command instanceof NodeCommand.Replace;
		return reads(command) || command instanceof NodeCommand.Put || command instanceof NodeCommand.Delete
				|| (decides && operation == Operation.GET_OR_LOAD);
	}

	static boolean reads(NodeCommand<?> command) {
		return command instanceof NodeCommand.Get || command instanceof NodeCommand.GetWithTtl;
	}

	/** Executes a command that the failover pool {@linkplain #can can} execute. */
	@SuppressWarnings("unchecked")
	<R> CompletableFuture<R> execute(Operation operation, NodeCommand<R> command) {
		if (command instanceof NodeCommand.Get get) {
			return (CompletableFuture<R>) each(operation, get.keys(), (key) -> NodeCommand.Get.of(key),
					(responses) -> responses.stream().<byte @Nullable []>map((response) -> response.get(0)).toList());
		}
		if (command instanceof NodeCommand.Put put) {
			return (CompletableFuture<R>) put(operation, put);
		}
		if (command instanceof NodeCommand.Delete delete) {
			return (CompletableFuture<R>) delete(operation, delete.keys());
		}
		if (command instanceof NodeCommand.GetWithTtl read) {
			return (CompletableFuture<R>) send(operation, new NodeCommand.GetWithTtl(named(read.key())),
					named(read.key()));
		}
		if (command instanceof NodeCommand.PutIfAbsent put) {
			byte[] key = named(put.entry().key());
			return (CompletableFuture<R>) send(operation,
					new NodeCommand.PutIfAbsent(new KeyValue(key, put.entry().value()), capped(put.ttl()), null), key);
		}
		if (command instanceof NodeCommand.Replace replace) {
			byte[] key = named(replace.key());
			return (CompletableFuture<R>) send(operation, new NodeCommand.Replace(key, replace.expected(),
					replace.value(), (replace.value() != null) ? capped(replace.ttl()) : null, null), key);
		}
		throw new IllegalArgumentException("cannot execute " + command.getClass().getSimpleName());
	}

	/** Removes keys, and returns how many existed. */
	CompletableFuture<Long> delete(Operation operation, List<byte[]> keys) {
		return each(operation, keys, (key) -> new NodeCommand.Delete(List.of(key), null),
				(responses) -> responses.stream().mapToLong(Long::longValue).sum());
	}

	private CompletableFuture<Boolean> put(Operation operation, NodeCommand.Put put) {
		List<CompletableFuture<Boolean>> sent = new ArrayList<>();
		for (KeyValue entry : put.entries()) {
			byte[] key = named(entry.key());
			sent.add(send(operation,
					new NodeCommand.Put(List.of(new KeyValue(key, entry.value())), capped(put.ttl()), null), key));
		}
		return all(sent).thenApply((responses) -> true);
	}

	private <R, T> CompletableFuture<T> each(Operation operation, List<byte[]> keys,
			Function<byte[], NodeCommand<R>> command, Function<List<R>, T> merge) {
		List<CompletableFuture<R>> sent = new ArrayList<>(keys.size());
		for (byte[] key : keys) {
			byte[] named = named(key);
			sent.add(send(operation, command.apply(named), named));
		}
		return all(sent).thenApply(merge);
	}

	private static <R> CompletableFuture<List<R>> all(List<CompletableFuture<R>> sent) {
		return CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new))
			.thenApply((done) -> sent.stream().map(CompletableFuture::join).toList());
	}

	private <R> CompletableFuture<R> send(Operation operation, NodeCommand<R> command, byte[] named) {
		return this.target.dispatcher()
			.async(new Request<>(operation, new String(named, StandardCharsets.UTF_8), named, null, command, null,
					Function.identity()));
	}

	private Duration capped(@Nullable Duration wanted) {
		return (wanted != null && wanted.compareTo(this.ttl) < 0) ? wanted : this.ttl;
	}

	private byte[] named(byte[] key) {
		byte[] all = new byte[this.prefix.length + key.length];
		System.arraycopy(this.prefix, 0, all, 0, this.prefix.length);
		System.arraycopy(key, 0, all, this.prefix.length, key.length);
		return all;
	}

}
