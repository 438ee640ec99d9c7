-- The coordination store on one Redis primary. ARGV: the client's time in microseconds, what to do, its arguments.
-- head: revision, oldest revision a watch can begin after, run of the server that wrote last, latest commits
-- values, bound: of each key; sessions: TTL and renewals; index: keys in their order; changed, removed: keys by revision
local head, values, bound, sessions, index, changed, removed = unpack(KEYS)
-- Each of them has a stamp, the negative revision, under the name ''. So none is ever empty, and one that was
-- evicted, deleted or restored differs from the others.
local HASHES = 4

-- more revisions than a server that fails can have lost
local JUMP = 2 ^ 30
-- how many revisions removed keys are remembered for
local REMEMBERED = 10000

local stored = redis.call('HMGET', head, '', 'oldest', 'server')
local revision, oldest, server = -(tonumber(stored[1]) or 0), tonumber(stored[2]), stored[3]
local present, moved, next, dirty

local function text(number)
	return string.format('%.0f', number)
end

local function run()
	local info = redis.pcall('INFO', 'server')
	return type(info) == 'string' and string.match(info, 'run_id:(%x+)') or ''
end

local function stamp()
	redis.call('HSET', head, '', text(-revision), 'oldest', text(oldest), 'server', present)
	for i = 2, #KEYS do
		if i <= HASHES then
			redis.call('HSET', KEYS[i], '', text(-revision))
		else
			redis.call('ZADD', KEYS[i], text(-revision), '')
		end
	end
end

-- Another run of the server may lack the last writes: revisions go on above all of them.
local function begin()
	present = run()
	moved = present ~= server
	if moved then
		revision = revision + JUMP + (tonumber(string.sub(present, 1, 7), 16) or 0)
		oldest = revision
	end
	next = revision + 1
	dirty = moved
end

local function save()
	if dirty then
		if next % 1000 == 0 and next - REMEMBERED > oldest then
			oldest = next - REMEMBERED
			redis.call('ZREMRANGEBYSCORE', removed, 0, text(oldest))
		end
		revision = next
		stamp()
	end
	return text(revision)
end

local function remove(key)
	redis.call('HDEL', values, key)
	redis.call('HDEL', bound, key)
	redis.call('ZREM', index, key)
	redis.call('ZREM', changed, key)
	redis.call('ZADD', removed, text(next), key)
	dirty = true
end

local function put(key, value, session)
	redis.call('HSET', values, key, value)
	if session == '' then
		redis.call('HDEL', bound, key)
	else
		redis.call('HSET', bound, key, session)
	end
	redis.call('ZADD', index, 0, key)
	redis.call('ZADD', changed, text(next), key)
	redis.call('ZREM', removed, key)
	dirty = true
end

local function close(id)
	redis.call('HDEL', sessions, id)
	local keys = redis.call('HGETALL', bound)
	for i = 1, #keys, 2 do
		if keys[i + 1] == id then
			remove(keys[i])
		end
	end
end

local function add(entries, key)
	entries[#entries + 1] = key
	entries[#entries + 1] = redis.call('HGET', values, key) or ''
	entries[#entries + 1] = text(tonumber(redis.call('ZSCORE', changed, key) or redis.call('ZSCORE', removed, key)))
	entries[#entries + 1] = redis.call('HGET', bound, key) or ''
end

local verbs = {}

local function session(id)
	return string.match(redis.call('HGET', sessions, id) or '', '(%d+) (%d+)')
end

function verbs.open(id, ttl)
	if not session(id) then
		redis.call('HSET', sessions, id, ttl .. ' 0')
	end
	-- These change nothing. A missing permission shows now, and not in the middle of a commit.
	redis.call('ZADD', index, 'XX', 0, id)
	redis.call('ZREM', index, id)
	redis.call('ZREMRANGEBYSCORE', index, 1, 0)
	redis.call('DEL', head .. ':' .. id)
	return {}
end

function verbs.renew(id)
	local ttl, renewals = session(id)
	if not ttl then
		return {}
	end
	redis.call('HSET', sessions, id, ttl .. ' ' .. text(renewals + 1))
	return { 'renewed' }
end

function verbs.close(id)
	begin()
	close(id)
	return { save() }
end

function verbs.expire(id, seen, seenRun)
	begin()
	if present == seenRun and select(2, session(id)) == seen then
		close(id)
	end
	return { save() }
end

function verbs.sessions()
	local found = { run() }
	local all = redis.call('HGETALL', sessions)
	for i = 1, #all, 2 do
		if all[i] ~= '' then
			local ttl, renewals = string.match(all[i + 1], '(%d+) (%d+)')
			found[#found + 1] = all[i]
			found[#found + 1] = ttl
			found[#found + 1] = renewals
		end
	end
	return found
end

function verbs.get(key)
	local entries = {}
	if redis.call('HEXISTS', values, key) == 1 then
		add(entries, key)
	end
	return entries
end

function verbs.list(prefix)
	local entries = { text(revision) }
	if redis.call('HEXISTS', values, prefix) == 1 then
		add(entries, prefix)
	end
	-- '0' is the character after '/'
	for _, key in ipairs(redis.call('ZRANGEBYLEX', index, '(' .. prefix .. '/', '(' .. prefix .. '0')) do
		add(entries, key)
	end
	return entries
end

function verbs.changes(after)
	after = text(math.max(tonumber(after), 0))
	local entries = { text(revision), text(oldest) }
	for _, key in ipairs(redis.call('ZRANGEBYSCORE', changed, '(' .. after, '+inf')) do
		add(entries, key)
	end
	entries[#entries + 1] = ''
	for _, key in ipairs(redis.call('ZRANGEBYSCORE', removed, '(' .. after, '+inf')) do
		add(entries, key)
	end
	return entries
end

-- compares: their number, then key and revision of each; operations: key, 'put' or 'delete', value, session
function verbs.commit(id, compares, ...)
	-- a commit that is sent again must not conflict with itself
	local slot = 'commit:' .. string.sub(id, 1, 3)
	local earlier, at = string.match(redis.call('HGET', head, slot) or '', '(%S+) (%d+)')
	if earlier == id then
		return { 'applied', at }
	end
	local arguments = { ... }
	local first = 2 * tonumber(compares) + 1
	begin()
	for i = 1, first - 1, 2 do
		local actual = redis.call('ZSCORE', changed, arguments[i]) or '0'
		if tonumber(actual) ~= tonumber(arguments[i + 1]) then
			return { 'refused', save() }
		end
	end
	for i = first, #arguments, 4 do
		if arguments[i + 3] ~= '' and not session(arguments[i + 3]) then
			return { 'lost', arguments[i + 3] }
		end
	end
	for i = first, #arguments, 4 do
		if arguments[i + 1] == 'put' then
			put(arguments[i], arguments[i + 2], arguments[i + 3])
		elseif redis.call('HEXISTS', values, arguments[i]) == 1 then
			remove(arguments[i])
		end
	end
	at = save()
	if dirty then
		redis.call('HSET', head, slot, id .. ' ' .. at)
	end
	return { 'applied', at }
end

-- A store that has lost some of its keys starts empty, at a revision that it has not had.
local lost, left = { 'cleared' }, 0
for i, key in ipairs(KEYS) do
	local found = tonumber(redis.call(i <= HASHES and 'HGET' or 'ZSCORE', key, '') or 0)
	left = math.max(left, -found)
	if found == 0 or (revision > 0 and found ~= -revision) then
		lost[#lost + 1] = key
	end
end
if #lost > 1 then
	redis.call('DEL', unpack(KEYS))
	revision = math.max(left + JUMP, tonumber(ARGV[1]))
	oldest, present = revision, run()
	server = present
	stamp()
	if left > 0 then
		return lost
	end
end

local response = verbs[ARGV[2]](unpack(ARGV, 3))
-- This changes nothing. A replica, whose data may be old, refuses it.
redis.call('HDEL', head, 'absent')
table.insert(response, 1, 'done')
return response
