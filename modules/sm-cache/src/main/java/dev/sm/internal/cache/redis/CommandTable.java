package dev.sm.internal.cache.redis;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * The commands of Redis: what a pool does with each, and which of its words are keys.
 */
final class CommandTable {

	private static final Keys NONE = (words) -> new int[0];

	private static final Map<String, Entry> COMMANDS = new LinkedHashMap<>();

	/**
	 * The common read-only commands, which may be retried and do not invalidate the near
	 * cache. Every other command counts as a write.
	 */
	private static final Set<String> READS = Set.of("""
			DUMP EXISTS GET GETBIT GETRANGE HEXISTS HGET HGETALL HKEYS HLEN HMGET HSCAN HVALS INFO LINDEX LLEN LRANGE
			MGET PING PTTL SCAN SCARD SINTER SISMEMBER SMEMBERS SMISMEMBER SSCAN STRLEN SUNION TIME TTL TYPE XLEN XRANGE
			XREAD XREVRANGE ZCARD ZCOUNT ZMSCORE ZRANGE ZRANGEBYSCORE ZRANK ZREVRANGE ZREVRANGEBYSCORE ZREVRANK ZSCAN
			ZSCORE""".split("\\s+", -1));

	static {
		add(Kind.ONE_KEY, at(1), """
				APPEND DECR DECRBY DELEX DIGEST GET GETDEL GETEX GETRANGE GETSET INCR INCRBY INCRBYFLOAT PSETEX SET
				SETEX SETNX SETRANGE STRLEN SUBSTR BITCOUNT BITFIELD BITFIELD_RO BITPOS GETBIT SETBIT PFADD
				DUMP EXPIRE EXPIREAT EXPIRETIME PERSIST PEXPIRE PEXPIREAT PEXPIRETIME PTTL RESTORE TTL TYPE
				HDEL HEXISTS HEXPIRE HEXPIREAT HEXPIRETIME HGET HGETALL HGETDEL HGETEX HINCRBY HINCRBYFLOAT HKEYS HLEN
				HMGET HMSET HPERSIST HPEXPIRE HPEXPIREAT HPEXPIRETIME HPTTL HRANDFIELD HSCAN HSET HSETEX HSETNX HSTRLEN
				HTTL HVALS LINDEX LINSERT LLEN LPOP LPOS LPUSH LPUSHX LRANGE LREM LSET LTRIM RPOP RPUSH RPUSHX
				SADD SCARD SISMEMBER SMEMBERS SMISMEMBER SPOP SRANDMEMBER SREM SSCAN
				ZADD ZCARD ZCOUNT ZINCRBY ZLEXCOUNT ZMSCORE ZPOPMAX ZPOPMIN ZRANDMEMBER ZRANGE ZRANGEBYLEX ZRANGEBYSCORE
				ZRANK ZREM ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE
				ZREVRANK ZSCAN ZSCORE GEOADD GEODIST GEOHASH GEOPOS GEORADIUS_RO GEORADIUSBYMEMBER_RO GEOSEARCH
				XACK XACKDEL XADD XAUTOCLAIM XCLAIM XDEL XDELEX XLEN XPENDING XRANGE XREVRANGE XSETID XTRIM""");
		add(Kind.ONE_KEY, at(2), "MEMORY OBJECT XGROUP XINFO");
		add(Kind.ONE_TAG, at(1, 2), "GEOSEARCHSTORE LCS LMOVE RENAMENX RPOPLPUSH SMOVE ZRANGESTORE");
		add(Kind.ONE_TAG, CommandTable::copyKeys, "COPY");
		add(Kind.ONE_TAG, from(1, 1), "PFCOUNT PFMERGE SDIFFSTORE SINTERSTORE SUNIONSTORE");
		add(Kind.ONE_TAG, from(1, 2), "MSETNX");
		add(Kind.ONE_TAG, from(2, 1), "BITOP");
		add(Kind.ONE_TAG, (words) -> countedKeys(words, 1).toArray(),
				"LMPOP SINTERCARD ZDIFF ZINTER ZINTERCARD ZMPOP ZUNION");
		add(Kind.ONE_TAG, (words) -> IntStream.concat(IntStream.of(1), countedKeys(words, 2)).toArray(),
				"ZDIFFSTORE ZINTERSTORE ZUNIONSTORE");
		add(Kind.ONE_TAG, (words) -> countedKeys(words, 2).toArray(), "EVAL EVAL_RO EVALSHA EVALSHA_RO FCALL FCALL_RO");
		add(Kind.ONE_TAG, (words) -> keyAndDestinations(words, 6), "GEORADIUS");
		add(Kind.ONE_TAG, (words) -> keyAndDestinations(words, 5), "GEORADIUSBYMEMBER");
		add(Kind.ONE_TAG, (words) -> keyAndDestinations(words, 2), "SORT SORT_RO");
		add(Kind.ONE_TAG, (words) -> streamKeys(words, 1), "XREAD");
		add(Kind.ONE_TAG, (words) -> streamKeys(words, 4), "XREADGROUP");
		add(Kind.TRANSACTION, NONE, "MULTI EXEC DISCARD");
		add(Kind.ANY_KEYS, from(1, 1), "DEL EXISTS MGET SDIFF SINTER SUNION TOUCH UNLINK");
		add(Kind.ANY_KEYS, from(1, 2), "MSET");
		add(Kind.ANY_KEYS, at(1, 2), "RENAME");
		add(Kind.ALL_NODES, NONE, "DBSIZE INFO KEYS PING SCAN SCRIPT");
		add(Kind.ANY_NODE, NONE, "ECHO TIME");
		add(Kind.BLOCKING, NONE, "BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN WAIT");
		add(Kind.PUB_SUB, NONE, "PSUBSCRIBE PUBLISH PUBSUB SPUBLISH SSUBSCRIBE SUBSCRIBE");
		add(Kind.WATCH, NONE, "UNWATCH WATCH");
		add(Kind.FLUSH, NONE, "FLUSHALL FLUSHDB");
		add(Kind.DATABASES, NONE, "MIGRATE MOVE SELECT SWAPDB");
		add(Kind.CONFIG, NONE, "CONFIG");
	}

	private CommandTable() {
	}

	private static void add(Kind kind, Keys keys, String names) {
		for (String name : names.split("\\s+", -1)) {
			COMMANDS.put(name, new Entry(kind, keys));
		}
	}

	/** Whether a command may change something. */
	static boolean writes(List<byte[]> words) {
		return !READS.contains(CommandArguments.keyword(words, 0));
	}

	/**
	 * Looks up a command by its name in upper case.
	 * @throws InvalidDataAccessApiUsageException if a pool cannot execute it
	 */
	static Entry get(String name) {
		Entry entry = COMMANDS.get(name);
		String refusal = (entry != null) ? entry.kind().refusal
				: "it concerns one server, or its keys are not known. Send it with a connection factory for that server";
		if (entry == null || refusal != null) {
			throw refused(name, String.valueOf(refusal));
		}
		return entry;
	}

	static InvalidDataAccessApiUsageException refused(String what, String why) {
		return new InvalidDataAccessApiUsageException(what + " is not supported on a pool: " + why);
	}

	private static Keys at(int... positions) {
		return (words) -> positions;
	}

	private static Keys from(int first, int step) {
		return (words) -> IntStream.iterate(first, (i) -> i == first || i < words.size(), (i) -> i + step).toArray();
	}

	/** Finds the keys that follow a {@code numkeys} argument at the given position. */
	private static IntStream countedKeys(List<byte[]> words, int position) {
		String count = CommandArguments.keyword(words, position);
		try {
			return IntStream.rangeClosed(position + 1, position + Math.min(Integer.parseInt(count), words.size()));
		}
		catch (NumberFormatException ex) {
			throw new InvalidDataAccessApiUsageException(
					CommandArguments.keyword(words, 0) + " must give the number of its keys", ex);
		}
	}

	private static int[] copyKeys(List<byte[]> words) {
		if ("DB".equals(CommandArguments.keyword(words, 3)) || "DB".equals(CommandArguments.keyword(words, 4))) {
			throw Kind.DATABASES.refused("COPY with DB");
		}
		return new int[] { 1, 2 };
	}

	/** Finds the first key, and the destinations of STORE and STOREDIST options. */
	private static int[] keyAndDestinations(List<byte[]> words, int options) {
		List<Integer> keys = new ArrayList<>(List.of(1));
		int next = options;
		while (next < words.size()) {
			String option = CommandArguments.keyword(words, next);
			next++;
			if (option.equals("STORE") || option.equals("STOREDIST")) {
				keys.add(next);
				next++;
			}
			else if (option.equals("BY") || option.equals("GET")) {
				if (CommandArguments.keyword(words, next).contains("*")) {
					throw refused("SORT with a pattern", "its keys may be on other nodes. Sort in the application");
				}
				next++;
			}
		}
		return keys.stream().mapToInt(Integer::intValue).toArray();
	}

	/**
	 * Finds the keys after {@code STREAMS}. They are the first half of the remaining
	 * words, and their ids are the second.
	 */
	private static int[] streamKeys(List<byte[]> words, int options) {
		int next = options;
		while (next < words.size() && !"STREAMS".equals(CommandArguments.keyword(words, next))) {
			if ("BLOCK".equals(CommandArguments.keyword(words, next))) {
				throw Kind.BLOCKING.refused(CommandArguments.keyword(words, 0) + " with BLOCK");
			}
			next++;
		}
		return IntStream.rangeClosed(next + 1, next + Math.max(1, (words.size() - next) / 2)).toArray();
	}

	/**
	 * What a pool does with a command. {@link #ONE_TAG} requires that all keys have the
	 * same hash tag, while {@link #ANY_KEYS} splits the command if they do not. The kinds
	 * with a message are refused.
	 */
	enum Kind {

		ONE_KEY(null), ONE_TAG(null), TRANSACTION(null), ANY_KEYS(null), ALL_NODES(null), ANY_NODE(null),

		BLOCKING("it would block a connection that all callers share, and the key may move meanwhile."
				+ " Poll without blocking, or use a connection factory for one Redis"),

		PUB_SUB("channels have no node. Use a connection factory for one Redis for messages,"
				+ " keyspace events and Spring Session's indexed repository"),

		WATCH("it needs a connection of its own, and the key may move meanwhile. Compare and set in a script"),

		FLUSH("it would also remove the records of the pool and the keys of others. Use SCAN and DEL"),

		DATABASES("the URL of each node sets its database. Configure another pool"),

		CONFIG("configure each server itself. A pool has no keyspace events: with Spring Session, use the default"
				+ " repository and not the indexed one");

		private final @Nullable String refusal;

		Kind(@Nullable String refusal) {
			this.refusal = refusal;
		}

		InvalidDataAccessApiUsageException refused(String what) {
			return CommandTable.refused(what, String.valueOf(this.refusal));
		}

	}

	/** Finder of the keys of a command. */
	interface Keys {

		/**
		 * Returns the positions of the keys among the words. If the command is
		 * incomplete, some may lie past its end.
		 */
		int[] in(List<byte[]> words);

	}

	record Entry(Kind kind, Keys keys) {

	}

}
