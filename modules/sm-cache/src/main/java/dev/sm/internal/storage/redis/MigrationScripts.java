package dev.sm.internal.storage.redis;

import dev.sm.internal.storage.Utf8;
import dev.sm.storage.MigrationCommand.Guard;
import io.lettuce.core.ScriptOutputType;

/**
 * Lua scripts that execute each migration command in one atomic step. A key moves in five
 * steps. {@link #PEEK} reads it on the old node, and {@link #STAGE} stores an invisible
 * copy on the new one. {@link #MARK} replaces the original by a mark that points to the
 * copy. {@link #PROMOTE} makes the copy visible, and {@link #UNMARK} removes the mark.
 * <p>
 * A script that touches a pool's keys first checks the pool's record, and so refuses an
 * instance that is in another phase. The records of all pools are the fields of one hash,
 * {@code sm:node}. Except in {@link #FENCES}, {@code KEYS[1]} is that hash, {@code
 * ARGV[1]} the pool and {@code ARGV[2]} the {@linkplain #id(Guard) id} of the migration.
 */
final class MigrationScripts {

	/** The error code of a script whose command does not match the node's record. */
	static final String REFUSED = "SMPHASE";

	/**
	 * Result code of {@link #STEP}: the new node must execute the operation. The token of
	 * the key's mark follows, if there is one.
	 */
	static final long REDIRECT = 1;

	/** Result code of {@link #STEP}: a fence has rejected the operation. */
	static final long FENCED = 2;

	/** Result code of {@link #STEP}: the operation has failed. The reason follows. */
	static final long ERROR = 3;

	private static final String RECORD = """
			local record = redis.call('HGET', KEYS[1], ARGV[1])
			local id, stage
			if record then id, stage = string.match(record, '^(%d+) (%u+) ') end
			if id and ARGV[2] == id .. '+' then
			  id = ARGV[2]
			  if stage == 'SETTLE' then stage = 'RUN' end
			end
			""";

	private static final String REFUSE = """
			then return redis.error_reply('SMPHASE ' .. (record or 'none')) end
			""";

	private static final String REQUIRE_NOT_SETTLING = RECORD + "if id ~= ARGV[2] or stage == 'SETTLE' " + REFUSE;

	private static final String REQUIRE_RUNNING = RECORD + "if id ~= ARGV[2] or stage ~= 'RUN' " + REFUSE;

	private static final String CHECK_SETTLING = RECORD + "if id ~= ARGV[2] or (stage == 'SETTLE') ~= (ARGV[3] == '1') "
			+ REFUSE;

	/**
	 * Defines a function that returns the time at which a key expires. Before Redis 7,
	 * that has to be computed from the remaining TTL and the clock, and is not exact.
	 */
	private static final String EXPIRY = """
			local exact = true
			local function expiry(key)
			  local at = redis.pcall('PEXPIRETIME', key)
			  if type(at) == 'number' then return at end
			  exact = false
			  local left = redis.call('PTTL', key)
			  if left < 0 then return -1 end
			  local now = redis.call('TIME')
			  return now[1] * 1000 + math.floor(now[2] / 1000) + left
			end
			""";

	/**
	 * Stores a record if it is newer than the stored one, by id and then by stage.
	 * Returns the record that the node has afterwards. Like {@link #ADMIT}, it deletes
	 * first. A full server would otherwise refuse the record, and halt the migration that
	 * relieves it.
	 */
	static final Script RAISE = new Script(ScriptOutputType.VALUE, RECORD + """
			local order = {PREP = 0, SETTLE = 1, RUN = 2, CLOSED = 3}
			local wanted = tonumber(ARGV[2])
			if not id or tonumber(id) < wanted or (tonumber(id) == wanted and order[stage] < order[ARGV[3]]) then
			  record = ARGV[2] .. ' ' .. ARGV[3] .. ' ' .. ARGV[4]
			  redis.call('HDEL', KEYS[1], '')
			  redis.call('HSET', KEYS[1], ARGV[1], record)
			end
			return record""");

	/**
	 * Executes operations on the old node ({@code ARGV[3]} is S) or on the new one (T).
	 * Each has three keys (its own, the mark or the staged copy, the fence) and five
	 * arguments (operation, token, value, TTL, epoch).
	 */
	static final Script STEP = new Script(ScriptOutputType.MULTI, REQUIRE_NOT_SETTLING + """
			local function perform(operation, key, value, ttl)
			  if operation == 'get' then return redis.pcall('GET', key) end
			  if operation == 'put' then
			    if ttl == '0' then redis.call('SET', key, value) else redis.call('SET', key, value, 'PX', ttl) end
			    return 1
			  end
			  if operation == 'nx' then
			    local done
			    if ttl == '0' then done = redis.call('SET', key, value, 'NX')
			    else done = redis.call('SET', key, value, 'NX', 'PX', ttl) end
			    return done and 1 or 0
			  end
			  if operation == 'del' then return redis.call('UNLINK', key) end
			  if operation == 'exp' then return redis.call('PEXPIRE', key, ttl) end
			  if operation == 'getttl' then
			    local found = redis.pcall('GET', key)
			    if type(found) == 'table' then return found end
			    return {found, redis.call('PTTL', key)}
			  end
			  if operation == 'cas' then
			    local found = redis.pcall('GET', key)
			    if type(found) == 'table' then return found end
			    local length, sign, start = string.match(value, '^(%d+)([=-])()')
			    if found ~= string.sub(value, start, start + length - 1) then return 0 end
			    local fresh = string.sub(value, start + length)
			    if sign == '-' then redis.call('UNLINK', key)
			    elseif ttl == '0' then redis.call('SET', key, fresh)
			    else redis.call('SET', key, fresh, 'PX', ttl) end
			    return 1
			  end
			  local absent = redis.call('EXISTS', key) == 0
			  local sum = redis.pcall('INCRBY', key, value)
			  if type(sum) == 'table' and sum.err then return sum end
			  if absent and ttl ~= '0' then redis.call('PEXPIRE', key, ttl) end
			  return redis.call('GET', key)
			end
			local function admitted(fence, epoch)
			  if epoch == '' then return true end
			  local seen = redis.call('GET', fence)
			  if seen and tonumber(seen) > tonumber(epoch) then return false end
			  if seen ~= epoch then redis.call('SET', fence, epoch) end
			  return true
			end
			local results = {}
			for i = 1, (#KEYS - 1) / 3 do
			  local key, other, fence = KEYS[3 * i - 1], KEYS[3 * i], KEYS[3 * i + 1]
			  local operation, token, value, ttl, epoch = unpack(ARGV, 5 * i - 1, 5 * i + 3)
			  local here = ARGV[3] == 'T' or stage == 'PREP' or (stage == 'RUN' and redis.call('EXISTS', key) == 1)
			  if not here then results[i] = {1, redis.call('GET', other)}
			  elseif not admitted(fence, epoch) then results[i] = {2}
			  else
			    if ARGV[3] == 'T' and token ~= '' and redis.call('EXISTS', other) == 1 then
			      redis.call('RENAME', other, key)
			    end
			    local result = perform(operation, key, value, ttl)
			    if type(result) == 'table' and result.err then results[i] = {3, result.err}
			    else results[i] = {0, result} end
			  end
			end
			return results""");

	/**
	 * Returns type, value, expiry and remaining TTL of keys, or the token of their mark.
	 * It stops before the value that would exceed {@code ARGV[3]} bytes. A collection
	 * counts with the memory that it takes, which the server estimates without reading
	 * all of it. Where a user may not ask for that estimate, the dump counts afterwards.
	 * Above 1 MB, all types but strings and lists count five times, because the server
	 * dumps and restores them element by element.
	 */
	static final Script PEEK = new Script(ScriptOutputType.MULTI, REQUIRE_RUNNING + EXPIRY + """
			local results, left = {}, tonumber(ARGV[3])
			for i = 1, (#KEYS - 1) / 2 do
			  local key = KEYS[2 * i]
			  local kind = redis.call('TYPE', key).ok
			  if kind == 'none' then results[i] = {redis.call('GET', KEYS[2 * i + 1])}
			  else
			    local size = kind == 'string' and redis.call('STRLEN', key)
			        or tonumber(redis.pcall('MEMORY', 'USAGE', key)) or 0
			    if size > 1048576 and kind ~= 'string' and kind ~= 'list' then size = 5 * size end
			    if size > left then break end
			    local value, at = redis.call(kind == 'string' and 'GET' or 'DUMP', key), expiry(key)
			    left = left - math.max(size, #value)
			    results[i] = {kind, value, at, at < 0 and -1 or redis.call('PTTL', key)}
			  end
			end
			return results""");

	/**
	 * Guards a transaction that watches the records. If the old node ({@code ARGV[3]} is
	 * S) or the new one (T) must not execute it, the script touches the hash of the
	 * records, which aborts the transaction. It deletes first, because a server that is
	 * out of memory allows {@code HSET} only in a script that has already issued a write.
	 */
	static final byte[] ADMIT = Utf8.bytes(RECORD + """
			if id == ARGV[2] and (stage == 'PREP' or (ARGV[3] == 'T' and stage ~= 'SETTLE')) then return 1 end
			redis.call('HDEL', KEYS[1], '')
			redis.call('HSET', KEYS[1], '', '')
			redis.call('HDEL', KEYS[1], '')
			return redis.error_reply('SMPHASE ' .. (record or 'none'))""");

	/** Stages copies; each has three arguments: kind, value, TTL. */
	static final Script STAGE = new Script(ScriptOutputType.INTEGER, REQUIRE_NOT_SETTLING + """
			for i = 2, #KEYS do
			  local kind, value, ttl = unpack(ARGV, 3 * i - 3, 3 * i - 1)
			  if kind ~= 'string' then redis.call('RESTORE', KEYS[i], ttl, value, 'REPLACE')
			  elseif ttl == '0' then redis.call('SET', KEYS[i], value)
			  else redis.call('SET', KEYS[i], value, 'PX', ttl) end
			end
			return 1""");

	/**
	 * Replaces keys by marks, unless their value or expiry has changed since they were
	 * copied. Each key has four arguments: kind, value, expiry, token.
	 * <p>
	 * Guarantee C2: without the comparison, a concurrent write would be lost.
	 */
	static final Script MARK = new Script(ScriptOutputType.MULTI, REQUIRE_RUNNING + EXPIRY + """
			local results = {}
			for i = 1, (#KEYS - 1) / 2 do
			  local key = KEYS[2 * i]
			  local kind, value, at, token = unpack(ARGV, 4 * i - 1, 4 * i + 2)
			  results[i] = 0
			  if redis.pcall(kind == 'string' and 'GET' or 'DUMP', key) == value then
			    local expires, seen = expiry(key), tonumber(at)
			    local apart = math.abs(expires - seen)
			    if apart == 0 or (not exact and expires >= 0 and seen >= 0 and apart <= 2) then
			      redis.call('UNLINK', key)
			      redis.call('SET', KEYS[2 * i + 1], token)
			      results[i] = 1
			    end
			  end
			end
			return results""");

	/**
	 * Renames staged copies to their keys. It takes pairs of a staged copy and its key.
	 */
	static final Script PROMOTE = new Script(ScriptOutputType.INTEGER, CHECK_SETTLING + """
			for i = 2, #KEYS, 2 do
			  if redis.call('EXISTS', KEYS[i]) == 1 then redis.call('RENAME', KEYS[i], KEYS[i + 1]) end
			end
			return 1""");

	/** Removes each mark that still has the given token. */
	static final Script UNMARK = new Script(ScriptOutputType.INTEGER, CHECK_SETTLING + """
			for i = 2, #KEYS do
			  if redis.call('GET', KEYS[i]) == ARGV[i + 2] then redis.call('DEL', KEYS[i]) end
			end
			return 1""");

	/**
	 * Removes keys and copies. Unless all are copies ({@code ARGV[3]} is 1), it runs only
	 * in the stage PREP, in which no key is moving.
	 */
	static final Script DISCARD = new Script(ScriptOutputType.INTEGER,
			RECORD + "if id ~= ARGV[2] or (stage ~= 'PREP' and ARGV[3] ~= '1') " + REFUSE + """
					for i = 2, #KEYS do redis.call('UNLINK', KEYS[i]) end
					return 1""");

	/** Raises fences to the given epochs, and never lowers one. */
	static final Script FENCES = new Script(ScriptOutputType.INTEGER, """
			for i = 1, #KEYS do
			  local seen = redis.call('GET', KEYS[i])
			  if not seen or tonumber(seen) < tonumber(ARGV[i]) then redis.call('SET', KEYS[i], ARGV[i]) end
			end
			return 1""");

	private MigrationScripts() {
	}

	/**
	 * Returns the id of a guard's migration, with a plus sign if its keys are settled.
	 */
	static byte[] id(Guard guard) {
		return Utf8.bytes(guard.migrationId() + (guard.settled() ? "+" : ""));
	}

}
