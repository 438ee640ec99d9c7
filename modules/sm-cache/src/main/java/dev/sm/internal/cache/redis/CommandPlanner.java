package dev.sm.internal.cache.redis;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.redis.CommandPlan.Part;
import dev.sm.internal.cache.redis.CommandTable.Kind;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.RespValue;

import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * Turns a Redis command of the application into a {@link CommandPlan} with the commands
 * for the nodes. Whether a command with several keys is accepted depends on the hash tags
 * of the keys, and not on whether the keys happen to share a node. Otherwise a command
 * that works today could fail after a node is added. Thread-safe.
 */
final class CommandPlanner {

	private static final int MAX_SCRIPTS = 1_000;

	private static final Pattern CALLS_REDIS = Pattern
		.compile("\\b(redis|server)\\s*\\.\\s*p?call(?!\\s*\\(\\s*['\"](?i:time)['\"])");

	/**
	 * The scripts from SCRIPT LOAD, by digest. EVALSHA sends their text instead, because
	 * a node that was added later does not have them.
	 */
	private final Map<String, byte[]> scripts = new ConcurrentHashMap<>();

	private final Pool pool;

	private final Sender sender;

	private final ScanCommands scans;

	CommandPlanner(Pool pool, Sender sender) {
		this.pool = pool;
		this.sender = sender;
		this.scans = new ScanCommands(pool, sender);
	}

	/**
	 * Plans a command, and sends nothing yet.
	 * @param name its first word, in upper case
	 * @param words its words, in which this method replaces the keys
	 * @throws InvalidDataAccessApiUsageException if a pool cannot execute it
	 */
	CommandPlan plan(String name, List<byte[]> words) {
		CommandTable.Entry entry = CommandTable.get(name);
		List<byte[]> keys = encodeKeys(name, words, entry.keys().in(words));
		if (name.startsWith("EVALSHA")) {
			inlineScript(name, words);
		}
		if (keys.isEmpty()) {
			return withoutKeys(name, words);
		}
		if (entry.kind() == Kind.ANY_KEYS
				&& !keys.stream().allMatch((key) -> this.sender.colocated(keys.get(0), key))) {
			return split(name, words, keys);
		}
		for (int i = 1; i < keys.size(); i++) {
			requireColocated(name, keys.get(0), keys.get(i));
		}
		Part part = new Part(words, keys);
		return switch (name) {
			case "HSCAN", "SSCAN", "ZSCAN" -> CommandPlan.alone(() -> this.scans.elements(part));
			case "LMPOP", "ZMPOP" -> new CommandPlan(List.of(part), (replies) -> withoutPrefixes(replies.get(0)));
			case "XREAD", "XREADGROUP" -> new CommandPlan(List.of(part), (replies) -> streams(replies.get(0)));
			default -> new CommandPlan(List.of(part), (replies) -> replies.get(0));
		};
	}

	private List<byte[]> encodeKeys(String name, List<byte[]> words, int[] positions) {
		List<byte[]> keys = new ArrayList<>(positions.length);
		for (int position : positions) {
			if (position >= words.size()) {
				throw CommandTable.refused(name + " without its keys", "they decide on the node");
			}
			try {
				words.set(position, this.pool.keys().encode(words.get(position)));
			}
			catch (IllegalArgumentException ex) {
				throw new InvalidDataAccessApiUsageException(ex.getMessage(), ex);
			}
			keys.add(words.get(position));
		}
		return keys;
	}

	void requireColocated(String what, byte[] key, byte[] other) {
		if (!this.sender.colocated(key, other)) {
			throw CommandTable.refused(what + " with " + displayKey(key) + " and " + displayKey(other),
					"they may be on different nodes. Give them the same hash tag, as in '{42}:a' and '{42}:b'"
							+ " (see 'sm.cache.pools." + this.pool.name() + ".hash-tag')");
		}
	}

	private String displayKey(byte[] stored) {
		return KeyText.of(this.pool.keys().original(stored));
	}

	private byte[] withoutPrefix(byte[] stored) {
		return Arrays.copyOfRange(stored, CommandArguments.bytes(this.pool.settings().placement().keyPrefix()).length,
				stored.length);
	}

	private void inlineScript(String name, List<byte[]> words) {
		byte[] script = this.scripts.get(CommandArguments.keyword(words, 1));
		if (script != null) {
			words.set(0, CommandArguments.bytes(name.replace("SHA", "")));
			words.set(1, script);
		}
	}

	/**
	 * Removes the pool's prefix from the names of streams in a reply. That is a map in
	 * RESP3, and an array of pairs in RESP2.
	 */
	private RespValue streams(RespValue reply) {
		return (reply.type() == RespValue.Type.ARRAY && reply.value() != null)
				? CommandArguments.array(reply.elements().stream().map(this::withoutPrefixes).toList())
				: withoutPrefixes(reply);
	}

	/** Removes the pool's prefix from a reply in which keys and contents alternate. */
	private RespValue withoutPrefixes(RespValue reply) {
		if (reply.value() == null) {
			return reply;
		}
		List<RespValue> elements = new ArrayList<>(reply.elements());
		for (int i = 0; i < elements.size(); i += 2) {
			elements.set(i, CommandArguments.string(withoutPrefix(elements.get(i).bytes())));
		}
		return new RespValue(reply.type(), elements);
	}

	private CommandPlan split(String name, List<byte[]> words, List<byte[]> keys) {
		return switch (name) {
			case "RENAME" -> CommandPlan.alone(() -> rename(keys.get(0), keys.get(1)));
			case "MSET" -> setEach(words, keys);
			case "MGET" -> getEach(words.getFirst(), keys);
			case "SDIFF" -> each("SMEMBERS", keys, (sets) -> combine(sets, Set::removeAll));
			case "SINTER" -> each("SMEMBERS", keys, (sets) -> combine(sets, Set::retainAll));
			case "SUNION" -> each("SMEMBERS", keys, (sets) -> combine(sets, Set::addAll));
			default -> each(name, keys,
					(counts) -> CommandArguments.integer(counts.stream().mapToLong(RespValue::number).sum()));
		};
	}

	/**
	 * Only the {@link Sender} knows the node of each key, so it joins these parts again.
	 */
	private static CommandPlan getEach(byte[] name, List<byte[]> keys) {
		Object mget = new Object();
		return new CommandPlan(keys.stream().map((key) -> new Part(List.of(name, key), List.of(key), mget)).toList(),
				CommandArguments::array);
	}

	private static CommandPlan setEach(List<byte[]> words, List<byte[]> keys) {
		if (words.size() % 2 == 0) {
			return CommandPlan.alone(() -> CommandArguments.error("ERR wrong number of arguments for 'mset' command"));
		}
		List<Part> parts = new ArrayList<>(keys.size());
		for (int i = 0; i < keys.size(); i++) {
			byte[] key = keys.get(i);
			byte[] value = words.get(2 * i + 2);
			parts.add(new Part(List.of(words.get(0), key, value), List.of(key)));
		}
		return new CommandPlan(parts, (replies) -> CommandArguments.OK);
	}

	private static CommandPlan each(String name, List<byte[]> keys, Function<List<RespValue>, RespValue> reply) {
		return new CommandPlan(keys.stream().map((key) -> Part.of(name, key)).toList(), reply);
	}

	private static RespValue combine(List<RespValue> sets, BiConsumer<Set<ByteBuffer>, Set<ByteBuffer>> operation) {
		Set<ByteBuffer> result = members(sets.get(0));
		sets.subList(1, sets.size()).forEach((set) -> operation.accept(result, members(set)));
		return new RespValue(RespValue.Type.SET, result.stream().map(CommandArguments::string).toList());
	}

	private static Set<ByteBuffer> members(RespValue set) {
		Set<ByteBuffer> members = new LinkedHashSet<>();
		set.elements().forEach((member) -> members.add(ByteBuffer.wrap(member.bytes())));
		return members;
	}

	/**
	 * Renames a key across nodes, which is not atomic. It copies before it deletes, so
	 * that a failed copy loses nothing. If the old key was written in between, it is
	 * copied again.
	 */
	private RespValue rename(byte[] from, byte[] to) {
		Part ttl = Part.of("PTTL", from);
		Part dump = Part.of("DUMP", from);
		List<RespValue> seen = this.sender.send(List.of(ttl, dump), true).values();
		if (seen.get(1).value() == null) {
			return CommandArguments.error("ERR no such key");
		}
		restore(to, seen);
		List<RespValue> last = this.sender.send(List.of(ttl, dump, Part.of("UNLINK", from)), true).values();
		if (last.get(1).value() != null && !Arrays.equals(seen.get(1).bytes(), last.get(1).bytes())) {
			restore(to, last);
		}
		return CommandArguments.OK;
	}

	private void restore(byte[] key, List<RespValue> ttlAndDump) {
		long ttlMillis = ttlAndDump.get(0).number();
		this.sender.send(new Part(List.of(CommandArguments.bytes("RESTORE"), key,
				CommandArguments.bytes((ttlMillis < 0) ? 0 : Math.max(1, ttlMillis)), ttlAndDump.get(1).bytes(),
				CommandArguments.bytes("REPLACE")), List.of(key)));
	}

	private CommandPlan withoutKeys(String name, List<byte[]> words) {
		return switch (CommandArguments.keyword(words, 0)) {
			case "SCAN" -> CommandPlan.alone(() -> this.scans.scan(words));
			case "KEYS" ->
				CommandPlan.alone(() -> (words.size() == 2) ? CommandArguments.array(this.scans.keys(words.get(1)))
						: CommandArguments.error("ERR wrong number of arguments for 'keys' command"));
			case "DBSIZE" ->
				CommandPlan.alone(() -> CommandArguments.integer(this.scans.keys(CommandArguments.bytes("*")).size()));
			case "INFO", "PING" -> CommandPlan.alone(() -> onAllNodes(words).get(0));
			case "ECHO", "TIME" -> CommandPlan.alone(() -> onAnyNode(words));
			case "SCRIPT" -> script(words);
			// NOSCRIPT makes the client send the script's text, which the next case can
			// check.
			case "EVALSHA", "EVALSHA_RO" ->
				CommandPlan.alone(() -> CommandArguments.error("NOSCRIPT No matching script. Please use EVAL."));
			case "EVAL", "EVAL_RO" -> {
				if (CALLS_REDIS.matcher(Utf8.text(words.get(1))).find()) {
					throw CommandTable.refused("A script that calls Redis and declares no keys",
							"they decide on the node. Pass each key that it uses in KEYS");
				}
				yield CommandPlan.alone(() -> onAnyNode(words));
			}
			default -> throw CommandTable.refused(name + " without its keys", "they decide on the node");
		};
	}

	private CommandPlan script(List<byte[]> words) {
		return switch (CommandArguments.keyword(words, 1)) {
			case "LOAD" -> CommandPlan.alone(() -> {
				RespValue digest = onAllNodes(words).get(0);
				if (this.scripts.size() < MAX_SCRIPTS) {
					this.scripts.put(CommandArguments.keyword(List.of(digest.bytes()), 0), words.get(2));
				}
				return digest;
			});
			case "FLUSH" -> CommandPlan.alone(() -> {
				this.scripts.clear();
				return onAllNodes(words).get(0);
			});
			case "EXISTS" -> CommandPlan.alone(() -> {
				List<RespValue> nodes = onAllNodes(words);
				return CommandArguments.array(IntStream.range(2, words.size())
					.mapToObj((i) -> this.scripts.containsKey(CommandArguments.keyword(words, i))
							|| nodes.stream().allMatch((node) -> node.elements().get(i - 2).number() == 1))
					.map((exists) -> CommandArguments.integer(exists ? 1 : 0))
					.toList());
			});
			default -> throw CommandTable.refused("SCRIPT " + CommandArguments.keyword(words, 1),
					"it concerns one server. Send it with a connection factory for that server");
		};
	}

	private List<RespValue> onAllNodes(List<byte[]> words) {
		return Sender.nodes(this.pool.topology()).stream().map((node) -> this.sender.send(node, words)).toList();
	}

	private RespValue onAnyNode(List<byte[]> words) {
		List<PoolNode> nodes = Sender.nodes(this.pool.topology());
		return this.sender.send(nodes.stream().filter(PoolNode::up).findFirst().orElse(nodes.get(0)), words);
	}

}
