package dev.sm.internal.coordination.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Compare;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import dev.sm.internal.coordination.Change;
import dev.sm.internal.coordination.polling.PollingBackend;
import org.jspecify.annotations.Nullable;

import org.springframework.core.io.ClassPathResource;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.script.RedisScript;

/**
 * Polling backend on Redis, which sends all requests to one Lua script. Responses are
 * flat lists of text.
 */
final class RedisBackend implements PollingBackend {

	/** The keys of the store. The hash tag keeps them in one slot of a Redis Cluster. */
	private static final List<String> KEYS = Stream
		.of("head", "values", "bound", "index", "changed", "removed", "ttls", "renewals")
		.map((name) -> "{sm-coordination}:" + name)
		.toList();

	private final OwnConnection connection;

	private final StringRedisTemplate redis;

	@SuppressWarnings("rawtypes")
	private final RedisScript<List> script;

	RedisBackend(OwnConnection connection) {
		this.connection = connection;
		this.redis = new StringRedisTemplate(connection.factory());
		this.script = RedisScript.of(new ClassPathResource("store.lua", RedisBackend.class), List.class);
	}

	/** Sends a request that is safe to repeat. */
	private List<String> repeat(Deadline deadline, String... arguments) {
		while (true) {
			try {
				return ask(deadline, arguments);
			}
			catch (CoordinationException ex) {
				if (!deadline.pause()) {
					throw ex;
				}
			}
		}
	}

	@SuppressWarnings("unchecked")
	private List<String> ask(Deadline deadline, String... arguments) {
		if (deadline.left().isNegative()) {
			throw new CoordinationException("the request to the coordination Redis timed out before it was sent");
		}
		try {
			List<String> response = this.redis.execute(this.script, KEYS, (Object[]) arguments);
			return (response != null) ? response : List.of();
		}
		catch (DataAccessException ex) {
			throw new CoordinationException("the coordination Redis failed: " + ex.getMostSpecificCause().getMessage(),
					ex);
		}
	}

	@Override
	public void openSession(String id, Duration ttl, Deadline deadline) {
		repeat(deadline, "open", id, Long.toString(ttl.toMillis()));
	}

	@Override
	public boolean renewSession(String id, Deadline deadline) {
		return !repeat(deadline, "renew", id).isEmpty();
	}

	@Override
	public void closeSession(String id, Deadline deadline) {
		repeat(deadline, "close", id);
	}

	@Override
	public void expireSession(SessionState seen, Deadline deadline) {
		repeat(deadline, "expire", seen.id(), Long.toString(seen.renewals()), seen.server());
	}

	@Override
	public List<SessionState> sessions(Deadline deadline) {
		List<String> response = repeat(deadline, "sessions");
		List<SessionState> sessions = new ArrayList<>();
		for (int i = 1; i < response.size(); i += 3) {
			sessions.add(new SessionState(response.get(i), Duration.ofMillis(Long.parseLong(response.get(i + 1))),
					Long.parseLong(response.get(i + 2)), response.get(0)));
		}
		return sessions;
	}

	@Override
	public @Nullable Entry get(String key, Deadline deadline) {
		List<String> response = repeat(deadline, "get", key);
		return response.isEmpty() ? null : entry(response);
	}

	@Override
	public Snapshot list(String prefix, Deadline deadline) {
		List<String> response = repeat(deadline, "list", prefix);
		List<Entry> entries = new ArrayList<>();
		for (int i = 1; i < response.size(); i += 4) {
			entries.add(entry(response.subList(i, i + 4)));
		}
		entries.sort(Comparator.comparing(Entry::key));
		return new Snapshot(Long.parseLong(response.get(0)), entries);
	}

	@Override
	public CommitResult commit(Transaction transaction, Deadline deadline) {
		List<String> arguments = new ArrayList<>(List.of("commit", "" + transaction.compares().size()));
		for (Compare compare : transaction.compares()) {
			arguments.addAll(List.of(compare.key(), Long.toString(compare.revision())));
		}
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put) {
				String session = (put.sessionId() != null) ? put.sessionId() : "";
				arguments.addAll(List.of(put.key(), "put", put.value(), session));
			}
			else {
				arguments.addAll(List.of(operation.key(), "delete", "", ""));
			}
		}
		List<String> response = ask(deadline, arguments.toArray(String[]::new));
		if (response.get(0).equals("lost")) {
			throw new SessionLostException(response.get(1));
		}
		return new CommitResult(response.get(0).equals("applied"), Long.parseLong(response.get(1)));
	}

	@Override
	public Changes changesAfter(long revision, Deadline deadline) {
		List<String> response = repeat(deadline, "changes", Long.toString(revision));
		TreeMap<Long, List<WatchEvent>> events = new TreeMap<>();
		boolean removed = false;
		for (int i = 2; i < response.size(); i += 4) {
			if (response.get(i).isEmpty()) {
				removed = true;
				i++;
			}
			if (i < response.size()) {
				Entry entry = entry(response.subList(i, i + 4));
				events.computeIfAbsent(entry.revision(), (at) -> new ArrayList<>())
					.add(new WatchEvent(entry.key(), entry.revision(), removed ? null : entry));
			}
		}
		return new Changes(Long.parseLong(response.get(0)), Long.parseLong(response.get(1)),
				events.entrySet().stream().map((change) -> new Change(change.getKey(), change.getValue())).toList());
	}

	private static Entry entry(List<String> parts) {
		return new Entry(parts.get(0), parts.get(1), Long.parseLong(parts.get(2)),
				parts.get(3).isEmpty() ? null : parts.get(3));
	}

	@Override
	public void close() {
		this.connection.close();
	}

}
