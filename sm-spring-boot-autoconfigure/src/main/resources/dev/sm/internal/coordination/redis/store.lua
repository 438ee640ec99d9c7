-- The coordination store on one Redis primary. ARGV[1] names what to do.
-- head: revision, oldest revision a watch can begin after, run of the server that wrote last
-- values, bound: of each key; index: keys in their order; changed, removed: keys by revision
local head, values, bound, index, changed, removed, ttls, renewals = unpack(KEYS)

-- more revisions than a server that fails can have lost
local JUMP = 2 ^ 30
-- how many revisions removed keys are remembered for
local REMEMBERED = 10000

local revision = tonumber(redis.call('HGET', head, 'revision') or '1')
local oldest = tonumber(redis.call('HGET', head, 'oldest') or '1')
local server = redis.call('HGET', head, 'server') or ''
local present, moved, next, dirty

local function text(number)
	return string.format('%.0f', number)
end

-- Another run of the server may lack the last writes: revisions go on above all of them.
local function begin()
	local info = redis.pcall('INFO', 'server')
	present = type(info) == 'string' and string.match(info, 'run_id:(%x+)') or ''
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
			redis.call('ZREMRANGEBYSCORE', removed, '-inf', text(oldest))
		end
		redis.call('HSET', head, 'revision', text(next), 'oldest', text(oldest), 'server', present)
		revision = next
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
	redis.call('HDEL', ttls, id)
	redis.call('HDEL', renewals, id)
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

function verbs.open(id, ttl)
	redis.call('HSET', ttls, id, ttl)
	redis.call('HSET', renewals, id, 0)
	return {}
end

function verbs.renew(id)
	if redis.call('HEXISTS', ttls, id) == 0 then
		return {}
	end
	return { text(redis.call('HINCRBY', renewals, id, 1)) }
end

function verbs.close(id)
	begin()
	close(id)
	return { save() }
end

function verbs.expire(id, seen, run)
	begin()
	if not moved and server == run and redis.call('HGET', renewals, id) == seen then
		close(id)
	end
	return { save() }
end

function verbs.sessions()
	local found = { server }
	local all = redis.call('HGETALL', ttls)
	for i = 1, #all, 2 do
		found[#found + 1] = all[i]
		found[#found + 1] = all[i + 1]
		found[#found + 1] = redis.call('HGET', renewals, all[i]) or '0'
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
function verbs.commit(compares, ...)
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
		local session = arguments[i + 3]
		if session ~= '' and redis.call('HEXISTS', ttls, session) == 0 then
			return { 'lost', session }
		end
	end
	for i = first, #arguments, 4 do
		if arguments[i + 1] == 'put' then
			put(arguments[i], arguments[i + 2], arguments[i + 3])
		elseif redis.call('HEXISTS', values, arguments[i]) == 1 then
			remove(arguments[i])
		end
	end
	return { 'applied', save() }
end

return verbs[ARGV[1]](unpack(ARGV, 2))
