package dev.sm.internal.cache.redis;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnection;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.core.Cursor;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisOperations;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.core.ScanOptions;
import org.springframework.data.redis.core.SessionCallback;
import org.springframework.data.redis.core.script.RedisScript;
import org.springframework.data.redis.serializer.StringRedisSerializer;

/** Seeded commands with binary keys, whose replies it describes as text. */
final class RandomCommands {

	/**
	 * {@code $s} is a key of the step's hash tag and {@code @s} one of any, mostly of the
	 * type that the letter names. {@code #} is a small number, and {@code %} the step.
	 * After {@code ~} the order of the reply does not count, and after {@code ?} only
	 * whether there is one.
	 */
	static final List<String> FORMS = Arrays.stream("""
			APPEND $s #; DECR $s; DECRBY $s #; GET $s; GETDEL $s; GETEX $s EX 5400; GETRANGE $s 0 #; GETSET $s #
			INCR $s; INCRBY $s 900719925474099#; INCRBYFLOAT $s #.5; PSETEX $s 9000000 #; SET $s #; SET $s # NX GET
			SETEX $s 5400 #; SETNX $s #; SETRANGE $s # #; STRLEN $s; SUBSTR $s 0 #; BITCOUNT $s; BITPOS $s 1
			BITFIELD $s INCRBY u8 0 #; BITFIELD_RO $s GET u8 #; GETBIT $s #; SETBIT $s # 1; BITOP OR $s $s $s
			LCS $s $s; MSETNX $s # $s #; MSET @s # @s # @s #; MSET $s # $s #; MGET @s @s @h @s
			PFADD $p # #; PFCOUNT $p $p; PFMERGE $p $p
			? DUMP $h; RESTORE $h 0 #; EXPIRE $h 5400; EXPIREAT $s 4000000000; ? EXPIRETIME $s; PERSIST $h
			PEXPIRE $l 9000000; PEXPIREAT $s 4000000000000; ? PEXPIRETIME $s; ? PTTL $l; ? TTL $h; TYPE $z
			? OBJECT ENCODING $h; ? MEMORY USAGE $h; COPY $h $h REPLACE; RENAME $l $l; RENAME @h @h; RENAMENX $z $z
			DEL @s @h @l; UNLINK @t @z @p; EXISTS @s @h $l $l; TOUCH @s @h; DEL $x $g
			HSET $h # # # #; HDEL $h #; HEXISTS $h #; HGET $h #; ~ HGETALL $h; HINCRBY $h # #; HINCRBYFLOAT $h # 0.5
			~ HKEYS $h; HLEN $h; HMGET $h # #; HMSET $h # #; ~ HRANDFIELD $h 99; HSETNX $h # #; HSTRLEN $h #; ~ HVALS $h
			LINDEX $l #; LINSERT $l BEFORE # #; LLEN $l; LPOP $l; LPOP $l 2; LPOS $l #; LPUSH $l # #; LPUSHX $l #
			LRANGE $l 0 -1; LREM $l 0 #; LSET $l # #; LTRIM $l 0 1#; RPOP $l; RPUSH $l # # #; RPUSHX $l #
			LMOVE $l $l LEFT RIGHT; RPOPLPUSH $l $l; LMPOP 2 $l $l LEFT; SORT $l LIMIT 0 # STORE $l; SORT_RO $l DESC
			SADD $t # # m#; SADD $t # #; SCARD $t; SISMEMBER $t #; ~ SMEMBERS $t; SMISMEMBER $t # #; ~ SPOP $t 99
			~ SRANDMEMBER $t 99; SREM $t #; SMOVE $t $t #; ~ SDIFF @t @t; ~ SINTER @t @t; ~ SUNION @t @t $t
			~ SINTER $t $t; SDIFFSTORE $t $t $t; SINTERSTORE $t $t $t; SUNIONSTORE $t $t $t; SINTERCARD 2 $t $t
			ZADD $z # # # #; ZADD $z # # # m#; ZCARD $z; ZCOUNT $z 0 #; ZINCRBY $z 0.5 #; ZLEXCOUNT $z - +
			ZMSCORE $z # #; ZPOPMAX $z; ZPOPMIN $z 2; ~ ZRANDMEMBER $z 99; ZRANGE $z 0 -1 WITHSCORES
			ZRANGEBYLEX $z - +; ZRANGEBYSCORE $z 0 #; ZRANK $z #; ZREM $z #; ZREMRANGEBYLEX $z - +
			ZREMRANGEBYRANK $z 0 0; ZREMRANGEBYSCORE $z # #; ZREVRANGE $z 0 #; ZREVRANGEBYLEX $z + -
			ZREVRANGEBYSCORE $z # 0; ZREVRANK $z #; ZSCORE $z #; ZRANGESTORE $z $z 0 #; ZMPOP 2 $z $z MIN
			ZDIFF 2 $z $z; ZINTER 2 $z $z; ZINTERCARD 2 $z $z; ZUNION 2 $z $z WITHSCORES; ZDIFFSTORE $z 2 $z $z
			ZINTERSTORE $z 2 $z $z AGGREGATE MAX; ZUNIONSTORE $z 2 $z $z WEIGHTS 1 0.5 AGGREGATE MIN
			GEOADD $g # # #; GEODIST $g # #; GEOHASH $g #; GEOPOS $g # #; ~ GEORADIUS_RO $g # # 500 km
			~ GEORADIUSBYMEMBER_RO $g # 500 km; ~ GEOSEARCH $g FROMLONLAT # # BYRADIUS 500 km
			GEORADIUS $g # # 500 km STORE $g; GEORADIUSBYMEMBER $g # 500 km STORE $g
			GEOSEARCHSTORE $g $g FROMLONLAT # # BYRADIUS 900 km
			XADD $x %-# f #; XADD $x %-# f # g #; XACK $x g %-0; XDEL $x %-0; XLEN $x; XRANGE $x - +; XREVRANGE $x + -
			XSETID $x %-99; XTRIM $x MAXLEN 1#; XGROUP CREATE $x g 0 MKSTREAM; ? XINFO GROUPS $x; XPENDING $x g
			XREAD COUNT 2 STREAMS $x $x 0 0; XREADGROUP GROUP g block COUNT 1 STREAMS $x >
			XCLAIM $x g c 0 %-0 JUSTID; XAUTOCLAIM $x g c 0 0 JUSTID
			EVAL return{redis.call('incr',KEYS[1]),{redis.call('llen',KEYS[2]),ARGV[1]}} 2 $s $l #
			EVAL_RO return(redis.call('get',KEYS[1])) 1 $s; EVAL return(ARGV[1]) 0 #; EVALSHA 0 1 $s; EVALSHA_RO 0 1 $s
			FCALL f 1 $s; FCALL_RO f 1 $s; SCRIPT LOAD return(#); PING; ECHO #; ? TIME; ? INFO""".split("[;\n]"))
		.map(String::trim)
		.toList();

	private static final String TYPES = "sphltzgx";

	private static final RedisScript<Long> LIMITER = RedisScript.of("""
			local count = redis.call('INCR', KEYS[1])
			if count == 1 then redis.call('EXPIRE', KEYS[1], 5400) end
			return count""", Long.class);

	private final RedisTemplate<String, String> redis = new RedisTemplate<>();

	private final Random random;

	private final List<Supplier<Object>> operations = operations();

	private int step;

	private int tag;

	private String last = "";

	RandomCommands(RedisConnectionFactory factory, long seed) {
		this.random = new Random(seed);
		this.redis.setConnectionFactory(factory);
		this.redis.setDefaultSerializer(new StringRedisSerializer(StandardCharsets.ISO_8859_1));
		this.redis.afterPropertiesSet();
	}

	/** Executes the next command, and describes it and its reply. */
	String next() {
		this.step++;
		this.tag = this.random.nextInt(20);
		int choice = this.random.nextInt(FORMS.size() + this.operations.size());
		this.last = "operation " + (choice - FORMS.size());
		try {
			Object reply = (choice < FORMS.size()) ? execute(FORMS.get(choice))
					: this.operations.get(choice - FORMS.size()).get();
			return this.last + " -> " + reply;
		}
		catch (DataAccessException ex) {
			// sm leaves out the key that a message of Redis names
			return this.last + " -> " + ex.getClass() + " "
					+ NestedExceptionUtils.getMostSpecificCause(ex)
						.toString()
						.replaceAll("(?s)(?<=No such key) '.*'(?= or consumer group)", "");
		}
	}

	private List<Supplier<Object>> operations() {
		return List.of(() -> this.redis.opsForValue().multiGet(List.of(any('s'), any('s'), any('s'))),
				() -> this.redis.opsForValue().setIfAbsent(key('s'), "", Duration.ofMinutes(150)),
				() -> Math.min(9, this.redis.getExpire(key('h'), TimeUnit.HOURS)),
				() -> new TreeMap<>(this.redis.<String, String>opsForHash().entries(key('h'))),
				() -> this.redis.opsForZSet().rangeWithScores(key('z'), 0, -1),
				() -> this.redis.opsForStream().read(List.of(StreamOffset.fromStart(key('x'))).toArray(offsets())),
				() -> this.redis.execute(LIMITER, List.of(key('s'))),
				() -> new TreeSet<>(this.redis.keys("*{1?}" + type() + "*")),
				() -> this.redis.execute((RedisCallback<Long>) (connection) -> connection.serverCommands().dbSize()),
				() -> all(this.redis.scan(ScanOptions.scanOptions().match("*}[sh]*").type("hash").count(200).build())),
				() -> all(this.redis.opsForHash().scan(key('h'), ScanOptions.NONE)),
				() -> all(this.redis.opsForSet().scan(key('t'), ScanOptions.scanOptions().count(2).build())),
				() -> all(this.redis.opsForZSet().scan(key('z'), ScanOptions.NONE)), this.redis::exec,
				() -> this.redis.executePipelined(session(this::pipeline)),
				() -> this.redis.executePipelined(session(this::transaction)),
				() -> this.redis.execute(session(this::transaction)));
	}

	@SuppressWarnings("unchecked")
	private static StreamOffset<String>[] offsets() {
		return (StreamOffset<String>[]) new StreamOffset<?>[0];
	}

	private Object pipeline() {
		String list = key('l');
		for (int i = 0; i < 3; i++) {
			this.redis.opsForList().rightPush(list, number());
			this.redis.opsForValue().multiSet(new TreeMap<>(Map.of(any('s'), number())));
			this.redis.opsForValue().multiGet(List.of(any('s'), key('s')));
			this.redis.opsForList().leftPop(list);
		}
		this.redis.hasKey(list);
		this.redis.delete(List.of(any('h'), list));
		this.redis.hasKey(list);
		return null;
	}

	private Object transaction() {
		this.redis.multi();
		this.redis.opsForValue().set(key('s'), number());
		this.redis.opsForList().leftPush(key('l'), number());
		this.redis.opsForList().range(key('l'), 0, -1);
		this.redis.opsForZSet().score(key('z'), number());
		return this.redis.exec();
	}

	private SessionCallback<Object> session(Supplier<Object> commands) {
		return new SessionCallback<>() {
			@Override
			public <K, V> Object execute(RedisOperations<K, V> operations) {
				return commands.get();
			}
		};
	}

	private static TreeSet<String> all(Cursor<?> cursor) {
		try (cursor) {
			return cursor.stream().map(String::valueOf).collect(Collectors.toCollection(TreeSet::new));
		}
	}

	private List<String> execute(String form) {
		List<String> words = Arrays.stream(form.replaceFirst("^[~?] ", "").split(" ")).map(this::fill).toList();
		this.last = String.join(" ", words);
		byte[][] arguments = words.stream()
			.skip(1)
			.map((word) -> word.getBytes(StandardCharsets.ISO_8859_1))
			.toArray(byte[][]::new);
		Events events = new Events();
		this.redis.execute((RedisConnection connection) -> ((LettuceConnection) connection).execute(words.get(0),
				events, arguments), true);
		List<String> reply = events.get();
		if (form.startsWith("~")) {
			Collections.sort(reply);
		}
		return form.startsWith("?") ? List.of(reply.get(0).matches("null|-\\d") ? reply.get(0) : "present") : reply;
	}

	private String fill(String word) {
		if (word.startsWith("$") || word.startsWith("@")) {
			return word.startsWith("$") ? key(word.charAt(1)) : any(word.charAt(1));
		}
		return word.replace("#", number()).replace("%", String.valueOf(this.step));
	}

	private String number() {
		return String.valueOf(this.random.nextInt(10));
	}

	private char type() {
		return TYPES.charAt(this.random.nextInt(TYPES.length()));
	}

	private String key(char type) {
		return key(this.tag, type);
	}

	private String any(char type) {
		return key(this.random.nextInt(20), type);
	}

	/** Now and then, a command meets a key of another type. */
	private String key(int tag, char type) {
		char actual = (this.random.nextInt(50) == 0 && "hlt".indexOf(type) >= 0) ? 'w' : type;
		return "\u00ff\u0000{" + tag + "}" + actual + (char) (0xfd + this.random.nextInt(2));
	}

	/** Output that lists what Lettuce would read. */
	private static final class Events extends CommandOutput<byte[], byte[], List<String>> {

		Events() {
			super(ByteArrayCodec.INSTANCE, new ArrayList<>());
		}

		@Override
		public void set(ByteBuffer bytes) {
			this.output.add((bytes != null) ? "'" + StandardCharsets.ISO_8859_1.decode(bytes) + "'" : "null");
		}

		@Override
		public void set(long integer) {
			this.output.add(String.valueOf(integer));
		}

		@Override
		public void set(double number) {
			this.output.add(String.valueOf(number));
		}

		@Override
		public void multi(int count) {
			this.output.add("*" + count);
		}

		@Override
		public void complete(int depth) {
			this.output.add("^" + depth);
		}

	}

}
