package dev.sm.internal.coordination.consul;

import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.consul.ConsulAgent.Kind;
import dev.sm.internal.coordination.consul.ConsulAgent.Result;
import dev.sm.internal.coordination.polling.PollingBackend;
import org.jspecify.annotations.Nullable;

/**
 * Polling backend on Consul. A revision is an index of Consul. A session is a key that
 * each renewal writes. No write compares more than its caller asks for, so renewals and
 * commits never conflict with each other.
 */
final class ConsulBackend implements PollingBackend {

	/** What a renewal adds to the TTL in the key of a session. */
	private static final String RENEWED = " renewed";

	private final ConsulAgent agent;

	private final ConsulMirror mirror;

	private final String root;

	private final String head;

	private final String sessions;

	/** The TTLs of the sessions that were opened here. */
	private final Map<String, Duration> ttls = new ConcurrentHashMap<>();

	/** The longest TTL seen, which stands in for that of a session without a key. */
	private volatile Duration longestTtl = Duration.ZERO;

	ConsulBackend(ConsulCoordinationStore.Settings settings) {
		this.agent = new ConsulAgent(settings);
		this.root = settings.prefix();
		this.head = this.root + "/.store/head";
		this.sessions = this.root + "/.store/sessions/";
		this.mirror = new ConsulMirror(this.agent, this.root, this.head);
	}

	@Override
	public void openSession(String id, Duration ttl, Deadline deadline) {
		// a second request could arrive late, and bring an ended session back
		this.agent.send(Kind.ONCE, List.of(ConsulOperation.set(this.sessions + id, ttl.toString())), deadline);
		this.ttls.put(id, ttl);
	}

	@Override
	public boolean renewSession(String id, Deadline deadline) {
		Duration ttl = this.ttls.get(id);
		String key = this.sessions + id;
		if (ttl == null) {
			return false;
		}
		List<ConsulOperation> renewal = List.of(ConsulOperation.get(key), ConsulOperation.set(key, ttl + RENEWED));
		boolean renewed = this.agent.send(Kind.RENEWAL, renewal, deadline).applied();
		if (!renewed) {
			this.ttls.remove(id);
		}
		return renewed;
	}

	@Override
	public void closeSession(String id, Deadline deadline) {
		this.ttls.remove(id);
		this.agent.send(Kind.REPEATABLE, List.of(ConsulOperation.delete(this.sessions + id)), deadline);
		removeKeysOf(id, deadline);
	}

	@Override
	public void expireSession(SessionState seen, Deadline deadline) {
		String key = this.sessions + seen.id();
		List<ConsulOperation> end = List.of(ConsulOperation.check(key, seen.renewals()), ConsulOperation.delete(key));
		boolean ended = this.agent.send(Kind.REPEATABLE, end, deadline).applied();
		if (ended || get(key, deadline) == null) {
			removeKeysOf(seen.id(), deadline);
			// without a watch, the copy would go on showing the keys
			this.mirror.changesAfter(Long.MAX_VALUE, deadline);
		}
	}

	/**
	 * Removes the keys of a session whose own key is gone, so that no more can be bound
	 * to it. If this fails, {@link #sessions} still reports the session.
	 */
	private void removeKeysOf(String id, Deadline deadline) {
		boolean removed;
		do {
			List<ConsulOperation> all = tree(this.root, deadline).stream()
				.filter((item) -> item.isBound() && id.equals(item.entry().sessionId()))
				.map(ConsulOperation::deleteUnchanged)
				.toList();
			removed = true;
			for (int from = 0; from < all.size(); from += Transaction.MAX_SIZE) {
				List<ConsulOperation> some = new ArrayList<>(
						all.subList(from, Math.min(from + Transaction.MAX_SIZE, all.size())));
				some.add(ConsulOperation.set(this.head, ""));
				removed &= this.agent.send(Kind.REPEATABLE, some, deadline).applied();
			}
		}
		while (!removed);
	}

	@Override
	public List<SessionState> sessions(Deadline deadline) {
		// before the read, so that a session that it does not find has ended
		List<String> bound = this.mirror.boundSessions();
		Map<String, SessionState> states = new TreeMap<>();
		for (ConsulItem item : tree(this.sessions.substring(0, this.sessions.length() - 1), deadline)) {
			String id = item.key().substring(this.sessions.length());
			Duration ttl = ttl(item);
			// a session that was renewed, in a key that was written once
			boolean imported = item.index() == item.createIndex() && item.entry().value().endsWith(RENEWED);
			// the index stands for the count of renewals: each one raises it
			states.put(id, new SessionState(id, ttl, item.index(), "", imported));
			if (ttl.compareTo(this.longestTtl) > 0) {
				this.longestTtl = ttl;
			}
		}
		// Somebody may have deleted the key of a session whose holder still relies on it,
		// or imported the keys of a service without the sessions.
		if (!this.longestTtl.isZero()) {
			bound.forEach((id) -> states.putIfAbsent(id, new SessionState(id, this.longestTtl, 0, "", true)));
		}
		return List.copyOf(states.values());
	}

	private static Duration ttl(ConsulItem session) {
		try {
			return Duration.parse(session.entry().value().replace(RENEWED, ""));
		}
		catch (DateTimeParseException ex) {
			// not written by sm; a renewal repairs it
			return Duration.ofMinutes(1);
		}
	}

	private List<ConsulItem> tree(String path, Deadline deadline) {
		List<ConsulOperation> read = List.of(ConsulOperation.checkAccess(path), ConsulOperation.getTree(path + "/"));
		return List.copyOf(this.agent.send(Kind.REPEATABLE, read, deadline).items().values());
	}

	@Override
	public @Nullable Entry get(String key, Deadline deadline) {
		List<ConsulOperation> read = List.of(ConsulOperation.checkAccess(this.mirror.folder(key)),
				ConsulOperation.get(key));
		Result result = this.agent.send(Kind.REPEATABLE, read, deadline);
		return result.applied() ? result.item(key).entry() : null;
	}

	@Override
	public Snapshot list(String prefix, Deadline deadline) {
		return this.mirror.list(prefix, deadline);
	}

	boolean hasListed(String prefix) {
		return this.mirror.covers(prefix);
	}

	@Override
	public CommitResult commit(Transaction transaction, Deadline deadline) {
		List<ConsulOperation> operations = operations(transaction, false);
		Result result = this.agent.send(Kind.ONCE,
				ConsulAgent.isSmall(operations) ? operations : operations(transaction, true), deadline);
		if (result.applied()) {
			return new CommitResult(true, result.item(this.head).index());
		}
		// compares come first
		String failed = result.failed().get(0).item().key();
		if (failed.startsWith(this.sessions)) {
			throw new SessionLostException(failed.substring(this.sessions.length()));
		}
		Entry head = get(this.head, deadline);
		return new CommitResult(false, (head != null) ? head.revision() : 1);
	}

	private List<ConsulOperation> operations(Transaction transaction, boolean compress) {
		List<ConsulOperation> operations = new ArrayList<>();
		transaction.compares().forEach((each) -> operations.add(ConsulOperation.check(each.key(), each.revision())));
		for (Operation operation : transaction.operations()) {
			if (operation instanceof Operation.Put put) {
				ConsulOperation alive = ConsulOperation.get(this.sessions + put.sessionId());
				if (put.sessionId() != null && !operations.contains(alive)) {
					operations.add(alive);
				}
				operations.add(ConsulOperation.set(ConsulItem.of(put.key(), put.value(), put.sessionId(), compress)));
			}
			else {
				operations.add(ConsulOperation.delete(operation.key()));
			}
		}
		operations.add(ConsulOperation.set(this.head, ""));
		return operations;
	}

	@Override
	public Changes changesAfter(long revision, Deadline deadline) {
		return this.mirror.changesAfter(revision, deadline);
	}

	@Override
	public long restores() {
		return this.mirror.restores();
	}

	@Override
	public void close() {
		this.agent.close();
	}

}
