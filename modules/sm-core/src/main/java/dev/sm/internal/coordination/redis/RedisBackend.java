package dev.sm.internal.coordination.redis;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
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
import dev.sm.internal.coordination.polling.PollingBackend;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.core.io.ClassPathResource;
import org.springframework.data.redis.core.script.RedisScript;

/**
 * Polling backend on Redis, which sends all requests to one Lua script. Responses are
 * flat lists of text.
 */
final class RedisBackend implements PollingBackend {

	private static final Logger logger = LoggerFactory.getLogger(RedisBackend.class);

	/** The first element of a response if the script has deleted what a loss has left. */
	private static final String CLEARED = "cleared";

	@SuppressWarnings("rawtypes")
	private static final RedisScript<List> SCRIPT = RedisScript
		.of(new ClassPathResource("store.lua", RedisBackend.class), List.class);

	private final OwnConnection connection;

	private final String keyPrefix;

	private final List<String> keys;

	RedisBackend(OwnConnection connection, String prefix) {
		this.connection = connection;
		// the hash tag keeps the keys in one slot of a Redis Cluster
		this.keyPrefix = prefix.substring(1).replace('/', ':') + ":{coordination}:";
		this.keys = Stream.of("head", "values", "bound", "sessions", "index", "changed", "removed")
			.map(this.keyPrefix::concat)
			.toList();
	}

	/**
	 * Sends a request, and again after a failure: all are safe to repeat. It stops while
	 * there is time to report the reason.
	 */
	private List<String> askWithRetries(Deadline deadline, String... arguments) {
		Duration half = deadline.left().dividedBy(2);
		while (true) {
			try {
				return ask(deadline, arguments);
			}
			catch (RuntimeException ex) {
				if (deadline.left().compareTo(half) < 0 || !deadline.backOff()) {
					throw RedisRefusals.translate(ex, this.keyPrefix);
				}
			}
		}
	}

	@SuppressWarnings("unchecked")
	private List<String> ask(Deadline deadline, String... arguments) {
		String nowEpochMicros = Long.toString(ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()));
		Object[] all = Stream.concat(Stream.of(nowEpochMicros), Stream.of(arguments)).toArray();
		List<String> response = this.connection.send(deadline.left(), (redis) -> {
			if (deadline.left().isNegative()) {
				return List.of();
			}
			return (List<String>) Objects.requireNonNull(redis.execute(SCRIPT, this.keys, all));
		});
		if (response.isEmpty()) {
			throw new CoordinationException("the request timed out before it was sent");
		}
		if (response.get(0).equals(CLEARED)) {
			logger.warn("Data is lost: the keys {} of the coordination Redis were evicted, deleted or restored. "
					+ "The store starts empty. Against evictions, set 'maxmemory-policy' to 'noeviction' or "
					+ "'volatile-lru'", response.subList(1, response.size()));
			return ask(deadline, arguments);
		}
		return response.subList(1, response.size());
	}

	@Override
	public void openSession(String id, Duration ttl, Deadline deadline) {
		askWithRetries(deadline, "open", id, Long.toString(ttl.toMillis()));
	}

	@Override
	public boolean renewSession(String id, Deadline deadline) {
		return !askWithRetries(deadline, "renew", id).isEmpty();
	}

	@Override
	public void closeSession(String id, Deadline deadline) {
		askWithRetries(deadline, "close", id);
	}

	@Override
	public void expireSession(SessionState seen, Deadline deadline) {
		askWithRetries(deadline, "expire", seen.id(), Long.toString(seen.renewals()), seen.server());
	}

	@Override
	public List<SessionState> sessions(Deadline deadline) {
		List<String> response = askWithRetries(deadline, "sessions");
		List<SessionState> sessions = new ArrayList<>();
		for (int i = 1; i < response.size(); i += 3) {
			sessions.add(new SessionState(response.get(i), Duration.ofMillis(Long.parseLong(response.get(i + 1))),
					Long.parseLong(response.get(i + 2)), response.get(0)));
		}
		return sessions;
	}

	@Override
	public @Nullable Entry get(String key, Deadline deadline) {
		List<String> response = askWithRetries(deadline, "get", key);
		return response.isEmpty() ? null : entry(response);
	}

	@Override
	public Snapshot list(String prefix, Deadline deadline) {
		List<String> response = askWithRetries(deadline, "list", prefix);
		List<Entry> entries = new ArrayList<>();
		for (int i = 1; i < response.size(); i += 4) {
			entries.add(entry(response.subList(i, i + 4)));
		}
		entries.sort(Comparator.comparing(Entry::key));
		return new Snapshot(Long.parseLong(response.get(0)), entries);
	}

	@Override
	public CommitResult commit(Transaction transaction, Deadline deadline) {
		List<String> arguments = new ArrayList<>(
				List.of("commit", UUID.randomUUID().toString(), "" + transaction.compares().size()));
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
		List<String> response = askWithRetries(deadline, arguments.toArray(String[]::new));
		if (response.get(0).equals("lost")) {
			throw new SessionLostException(response.get(1));
		}
		return new CommitResult(response.get(0).equals("applied"), Long.parseLong(response.get(1)));
	}

	@Override
	public Changes changesAfter(long revision, Deadline deadline) {
		List<String> response = askWithRetries(deadline, "changes", Long.toString(revision));
		List<WatchEvent> events = new ArrayList<>();
		boolean removed = false;
		for (int i = 2; i < response.size(); i += 4) {
			if (response.get(i).isEmpty()) {
				removed = true;
				i++;
			}
			if (i < response.size()) {
				Entry entry = entry(response.subList(i, i + 4));
				events.add(new WatchEvent(entry.key(), entry.revision(), removed ? null : entry));
			}
		}
		return Changes.of(Long.parseLong(response.get(0)), Long.parseLong(response.get(1)), events);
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
