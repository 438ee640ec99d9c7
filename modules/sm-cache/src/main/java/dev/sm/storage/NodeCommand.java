package dev.sm.storage;

import java.time.Duration;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * Command to a node. Keys and values are bytes as the node stores them. Arrays are not
 * copied and must not be changed afterwards. A command with several keys is one request,
 * and is atomic for each key, but not for all of them. Invalid commands are rejected when
 * they are created, with an {@link IllegalArgumentException}: no keys, a TTL that is not
 * positive, or a {@linkplain ReservedKeys reserved} key other than that of a lease.
 * <p>
 * A node tells commands apart with a {@link Visitor}, so the compiler finds one that it
 * has forgotten. It fails those that it does not support with a
 * {@link NodeCommandException}.
 *
 * @param <R> the type of the response
 */
public sealed interface NodeCommand<R> permits KeyCommand, MigrationCommand, NodeCommand.MultiGetWithTtl,
		NodeCommand.RaiseFence, NodeCommand.Scan, NodeCommand.Ping, NodeCommand.Resp {

	/**
	 * Returns the keys of the command.
	 * @return the keys; empty if it has none, or is a step of a migration
	 */
	default List<byte[]> keys() {
		return List.of();
	}

	/**
	 * Returns whether the command may change anything on the node.
	 * @return whether it writes
	 */
	default boolean writes() {
		return !(this instanceof Query);
	}

	/**
	 * Returns the ownership under which the command is executed.
	 * @return the fence, or {@code null} if it is not fenced
	 */
	default @Nullable Fence fence() {
		return null;
	}

	/**
	 * Calls the method of a visitor that takes this command.
	 * @param visitor the visitor
	 * @param <T> the type of the result
	 * @param <X> the type of the exception that a method may throw
	 * @return what that method returns
	 * @throws X if that method throws it
	 */
	<T, X extends Exception> T accept(Visitor<T, X> visitor) throws X;

	/**
	 * Function with one method for each command. The commands of migrations have a
	 * visitor of their own.
	 *
	 * @param <T> the type of the result
	 * @param <X> the type of the exception that a method may throw
	 */
	interface Visitor<T, X extends Exception> extends KeyCommand.KeyVisitor<T, X> {

		T multiGetWithTtl(MultiGetWithTtl command) throws X;

		T raiseFence(RaiseFence command) throws X;

		T scan(Scan command) throws X;

		T ping(Ping command) throws X;

		T resp(Resp command) throws X;

		T migration(MigrationCommand<?> command) throws X;

	}

	/** Mark of the commands that change nothing, so that they can be sent again. */
	interface Query {

	}

	/**
	 * Command that reads values.
	 *
	 * @param keys the keys, at least one
	 */
	record Get(List<byte[]> keys) implements KeyCommand<List<byte @Nullable []>>, Query {

		public Get {
			checkKeys(keys);
		}

		/**
		 * Creates a command that reads one value.
		 * @param key the key
		 * @return the command
		 */
		public static Get of(byte[] key) {
			return new Get(List.of(key));
		}

		@Override
		public <T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X {
			return visitor.get(this);
		}

	}

	/**
	 * Command that reads values and their remaining TTL. If a key changes in the
	 * meantime, the two may belong to different values. Only a {@link TrackingStorage}
	 * must support it.
	 *
	 * @param keys the keys, at least one
	 */
	record MultiGetWithTtl(List<byte[]> keys) implements NodeCommand<List<ValueWithTtl>>, Query {

		public MultiGetWithTtl {
			checkKeys(keys);
		}

		@Override
		public <T, X extends Exception> T accept(Visitor<T, X> visitor) throws X {
			return visitor.multiGetWithTtl(this);
		}

	}

	/**
	 * Command that writes values, whether or not the keys exist.
	 *
	 * @param entries the keys and values, at least one
	 * @param ttl the new TTL, positive, or {@code null} if the values do not expire
	 * @param fence the ownership under which the values are written, or {@code null}
	 */
	record Put(List<KeyValue> entries, @Nullable Duration ttl, @Nullable Fence fence) implements KeyCommand<Boolean> {

		public Put {
			checkNotEmpty(entries);
			entries.forEach((entry) -> ReservedKeys.requireNotMetadata(entry.key()));
			TimeToLive.check(ttl);
		}

		@Override
		public List<byte[]> keys() {
			return this.entries.stream().map(KeyValue::key).toList();
		}

		@Override
		public <T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X {
			return visitor.put(this);
		}

	}

	/**
	 * Command that writes a value if the key is absent; returns whether it was absent.
	 *
	 * @param entry the key and value
	 * @param ttl the TTL, positive, or {@code null} if the value does not expire
	 * @param fence the ownership under which the value is written, or {@code null}
	 */
	record PutIfAbsent(KeyValue entry, @Nullable Duration ttl, @Nullable Fence fence) implements KeyCommand<Boolean> {

		public PutIfAbsent {
			ReservedKeys.requireNotMetadata(entry.key());
			TimeToLive.check(ttl);
		}

		@Override
		public List<byte[]> keys() {
			return List.of(this.entry.key());
		}

		@Override
		public <T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X {
			return visitor.putIfAbsent(this);
		}

	}

	/**
	 * Command that removes keys; returns how many existed, counting duplicates once.
	 *
	 * @param keys the keys, at least one
	 * @param fence the ownership under which the keys are removed, or {@code null}
	 */
	record Delete(List<byte[]> keys, @Nullable Fence fence) implements KeyCommand<Long> {

		public Delete {
			checkKeys(keys);
		}

		@Override
		public <T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X {
			return visitor.delete(this);
		}

	}

	/**
	 * Command that adds to a number and returns the sum. An absent key counts as 0; an
	 * existing key keeps its TTL. Numbers are stored as decimal digits. The command fails
	 * with {@link NodeCommandException} if the value is not a number or the sum
	 * overflows.
	 *
	 * @param key the key
	 * @param delta the number to add
	 * @param ttl the TTL that an absent key gets in the same atomic step, positive;
	 * {@code null} for none
	 * @param fence the ownership under which the number is changed, or {@code null}
	 */
	record Increment(byte[] key, long delta, @Nullable Duration ttl,
			@Nullable Fence fence) implements KeyCommand<Long> {

		public Increment {
			ReservedKeys.requireNotMetadata(key);
			TimeToLive.check(ttl);
		}

		@Override
		public List<byte[]> keys() {
			return List.of(this.key);
		}

		@Override
		public <T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X {
			return visitor.increment(this);
		}

	}

	/**
	 * Command that sets the TTL of a key; returns whether the key exists.
	 *
	 * @param key the key
	 * @param ttl the TTL, positive
	 * @param fence the ownership under which the TTL is set, or {@code null}
	 */
	record Expire(byte[] key, Duration ttl, @Nullable Fence fence) implements KeyCommand<Boolean> {

		public Expire {
			ReservedKeys.requireNotMetadata(key);
			TimeToLive.check(ttl);
		}

		@Override
		public List<byte[]> keys() {
			return List.of(this.key);
		}

		@Override
		public <T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X {
			return visitor.expire(this);
		}

	}

	/**
	 * Command that replaces or removes a value if it is unchanged (compare-and-set);
	 * returns whether it was.
	 *
	 * @param key the key
	 * @param expected the value that was read
	 * @param value the new value, or {@code null} to remove the key
	 * @param ttl the TTL of the new value, positive, or {@code null} for none
	 * @param fence the ownership under which the value is written, or {@code null}
	 */
	record Replace(byte[] key, byte[] expected, byte @Nullable [] value, @Nullable Duration ttl,
			@Nullable Fence fence) implements KeyCommand<Boolean> {

		public Replace(byte[] key, byte[] expected, byte @Nullable [] value, @Nullable Duration ttl,
				@Nullable Fence fence) {
			ReservedKeys.requireNotMetadata(key);
			TimeToLive.check(ttl);
			this.key = key;
			this.expected = expected;
			this.value = value;
			this.ttl = ttl;
			this.fence = fence;
		}

		@Override
		public List<byte[]> keys() {
			return List.of(this.key);
		}

		@Override
		public <T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X {
			return visitor.replace(this);
		}

	}

	/**
	 * Command that reads a value and its remaining TTL.
	 *
	 * @param key the key
	 */
	record GetWithTtl(byte[] key) implements KeyCommand<ValueWithTtl>, Query {

		public GetWithTtl {
			ReservedKeys.requireNotMetadata(key);
		}

		@Override
		public List<byte[]> keys() {
			return List.of(this.key);
		}

		@Override
		public <T, X extends Exception> T accept(KeyVisitor<T, X> visitor) throws X {
			return visitor.getWithTtl(this);
		}

	}

	/**
	 * Command that raises the epoch of an ownership, so that the node rejects older ones
	 * from now on; returns {@code true}.
	 *
	 * @param fence the ownership
	 */
	record RaiseFence(Fence fence) implements NodeCommand<Boolean> {

		@Override
		public <T, X extends Exception> T accept(Visitor<T, X> visitor) throws X {
			return visitor.raiseFence(this);
		}

	}

	/**
	 * Command that returns a page of the keys that start with a prefix. All pages
	 * together contain every key that exists during the whole scan at least once. Of the
	 * reserved keys, it returns only leases, and only if the prefix starts with
	 * {@link ReservedKeys#LEASE}.
	 *
	 * @param cursor {@link ScanPage#START} or the cursor of the previous page
	 * @param prefix the prefix of the keys; empty for all
	 * @param count the approximate number of keys to scan for this page: 1 to 10,000
	 */
	record Scan(String cursor, byte[] prefix, int count) implements NodeCommand<ScanPage>, Query {

		/** The maximum size of a page. */
		public static final int MAX_COUNT = 10_000;

		public Scan {
			if (count < 1 || count > MAX_COUNT) {
				throw new IllegalArgumentException(
						"'count' of a scan must be between 1 and " + MAX_COUNT + " (was " + count + ")");
			}
		}

		@Override
		public <T, X extends Exception> T accept(Visitor<T, X> visitor) throws X {
			return visitor.scan(this);
		}

	}

	/**
	 * Command that tests whether the node responds; returns {@code true}.
	 */
	record Ping() implements NodeCommand<Boolean>, Query {

		@Override
		public <T, X extends Exception> T accept(Visitor<T, X> visitor) throws X {
			return visitor.ping(this);
		}

	}

	/**
	 * Command that carries commands of Redis, which other types of node do not support.
	 * They are executed in order. The error of a single command fails it; those of
	 * several are among the replies.
	 *
	 * @param commands the commands, at least one, each with its name and its arguments
	 * @param atomic whether they form a transaction
	 * @param keys the keys that they use
	 * @param writes whether they may change something
	 */
	record Resp(List<List<byte[]>> commands, boolean atomic, List<byte[]> keys,
			boolean writes) implements NodeCommand<Resp.Replies> {

		/**
		 * Replies of a node.
		 *
		 * @param node the id of the node that executed the commands
		 * @param values the reply to each command
		 */
		public record Replies(String node, List<RespValue> values) {

		}

		@Override
		public <T, X extends Exception> T accept(Visitor<T, X> visitor) throws X {
			return visitor.resp(this);
		}

	}

	private static void checkKeys(List<byte[]> keys) {
		checkNotEmpty(keys);
		keys.forEach(ReservedKeys::requireNotMetadata);
	}

	private static void checkNotEmpty(List<?> items) {
		if (items.isEmpty()) {
			throw new IllegalArgumentException("a command must name one key at least");
		}
	}

}
