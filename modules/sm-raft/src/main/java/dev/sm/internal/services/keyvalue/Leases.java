package dev.sm.internal.services.keyvalue;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Session;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.GroupAccess;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpStatus;
import org.springframework.util.Assert;
import org.springframework.web.server.ResponseStatusException;

/**
 * The leases behind {@link LeaseController}, which exist as long as their clients renew
 * them. A lease is a session of the store, with a {@link LeaseRecord} that is bound to
 * it. Each key of a lease has a session of its own, because it is renewed and expires
 * separately. This class keeps nothing in memory, so any member can renew a lease, and
 * leases still expire after a failover. Thread-safe.
 */
final class Leases {

	static final int MAX_KEYS = 100;

	private static final int MAX_NAME_LENGTH = 512;

	private final CoordinationStore store;

	private final GroupAccess group;

	private final Random random = new SecureRandom();

	Leases(CoordinationStore store, GroupAccess group) {
		this.store = store;
		this.group = group;
	}

	long grant(long ttlSeconds, String name) {
		Assert.isTrue(ttlSeconds >= 1 && ttlSeconds <= Session.MAX_TTL.toSeconds(),
				"'ttl' must be between 1 and " + Session.MAX_TTL.toSeconds() + " seconds (was " + ttlSeconds + ")");
		Assert.isTrue(!name.isEmpty() && name.length() <= MAX_NAME_LENGTH,
				"'name' must have between 1 and " + MAX_NAME_LENGTH + " characters");
		Session session = Futures.join(this.store.openSession(Duration.ofSeconds(ttlSeconds)));
		String value = new LeaseRecord(ttlSeconds, session.id(), name).encode();
		while (true) {
			// Ids have 53 bits, because JavaScript would round larger numbers.
			long id = 1 + (this.random.nextLong() >>> 11);
			String key = Keys.child(KeySpace.LEASES, Long.toString(id));
			Transaction transaction = Transaction.builder().ifAbsent(key).put(key, value, session.id()).build();
			if (Futures.join(this.store.commit(transaction)).applied()) {
				return id;
			}
		}
	}

	/** Renews a lease. If a key is given, also renews or creates it with the data. */
	void keepAlive(long id, @Nullable String key, @Nullable String data) {
		Entry lease = requireLease(id);
		LeaseRecord record = parseRecord(id, lease);
		Futures.join(this.group.session(record.sessionId(), record.ttl()).renew());
		if (key == null) {
			return;
		}
		String path = KeySpace.key(Keys.child(KeySpace.LEASE_KEYS, Long.toString(id)), key);
		String value = KeySpace.encode(((data != null) ? data : "").getBytes(StandardCharsets.UTF_8));
		Entry present = Futures.join(this.store.get(path));
		String session = tryRenew(present, record.ttl());
		if (session != null && present != null && present.value().equals(value)) {
			return;
		}
		if (session == null) {
			checkRoom(id, path);
			session = Futures.join(this.store.openSession(record.ttl())).id();
		}
		// The lease may have ended meanwhile, and must not get a key afterwards.
		Transaction transaction = Transaction.builder()
			.ifUnchanged(lease.key(), lease.revision())
			.put(path, value, session)
			.build();
		if (!Futures.join(this.store.commit(transaction)).applied()) {
			throw notFound(id);
		}
	}

	/** Renews a key's session and returns its id, or {@code null} if it has none left. */
	private @Nullable String tryRenew(@Nullable Entry entry, Duration ttl) {
		if (entry == null || entry.sessionId() == null) {
			return null;
		}
		try {
			Futures.join(this.group.session(entry.sessionId(), ttl).renew());
			return entry.sessionId();
		}
		catch (SessionLostException ex) {
			return null;
		}
	}

	private void checkRoom(long id, String path) {
		List<Entry> keys = keysOf(id);
		if (keys.size() >= MAX_KEYS && keys.stream().noneMatch((entry) -> entry.key().equals(path))) {
			throw new ResponseStatusException(HttpStatus.CONFLICT,
					"lease " + id + " must have at most " + MAX_KEYS + " keys");
		}
	}

	private List<Entry> keysOf(long id) {
		return Futures.join(this.store.list(Keys.child(KeySpace.LEASE_KEYS, Long.toString(id)))).entries();
	}

	void revoke(long id) {
		LeaseRecord record = parseRecord(id, requireLease(id));
		Futures.join(this.store.endSession(record.sessionId()));
		for (Entry key : keysOf(id)) {
			if (key.sessionId() != null) {
				Futures.join(this.store.endSession(key.sessionId()));
			}
		}
	}

	Map<String, Object> timeToLive(long id) {
		LeaseRecord record = parseRecord(id, requireLease(id));
		Duration remaining = Futures.join(this.group.timeToLive(record.sessionId()));
		if (remaining == null) {
			throw notFound(id);
		}
		Map<String, Object> body = new LinkedHashMap<>();
		body.put("id", id);
		body.put("name", record.name());
		body.put("ttl", record.ttlSeconds());
		body.put("remaining", remaining.toMillis() / 1000.0);
		String prefix = Keys.child(KeySpace.LEASE_KEYS, Long.toString(id)) + "/";
		body.put("keys", keysOf(id).stream().map((entry) -> entry.key().substring(prefix.length())).toList());
		return body;
	}

	/**
	 * Returns the data of the matching keys, ordered by lease name and key.
	 * @param key what the keys must start with
	 * @param prefix what the names of their leases must start with
	 */
	List<String> find(String key, String prefix) {
		Map<String, String> names = new HashMap<>();
		Futures.join(this.store.list(KeySpace.LEASES)).entries().forEach((entry) -> {
			LeaseRecord record = LeaseRecord.parse(entry.value());
			if (record != null && record.name().startsWith(prefix)) {
				names.put(entry.key().substring(KeySpace.LEASES.length() + 1), record.name());
			}
		});
		TreeMap<String, String> found = new TreeMap<>();
		for (Entry entry : Futures.join(this.store.list(KeySpace.LEASE_KEYS)).entries()) {
			String[] parts = entry.key().substring(KeySpace.LEASE_KEYS.length() + 1).split("/", 2);
			String name = names.get(parts[0]);
			if (name != null && parts[1].startsWith(key)) {
				found.put(name + "\n" + parts[1] + "\n" + parts[0], KeySpace.text(entry.value()));
			}
		}
		return List.copyOf(found.values());
	}

	private Entry requireLease(long id) {
		Entry lease = Futures.join(this.store.get(Keys.child(KeySpace.LEASES, Long.toString(id))));
		if (lease == null) {
			throw notFound(id);
		}
		return lease;
	}

	private static LeaseRecord parseRecord(long id, Entry lease) {
		LeaseRecord record = LeaseRecord.parse(lease.value());
		if (record == null) {
			throw notFound(id);
		}
		return record;
	}

	private static ResponseStatusException notFound(long id) {
		return new ResponseStatusException(HttpStatus.NOT_FOUND, "there is no lease " + id);
	}

}
