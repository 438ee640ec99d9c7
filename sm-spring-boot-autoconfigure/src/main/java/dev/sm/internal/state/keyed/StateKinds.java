package dev.sm.internal.state.keyed;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.ownership.ShardCallInterceptor;
import dev.sm.internal.ownership.document.PortableName;
import dev.sm.internal.state.StateReport;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Record of each keyed state's kind in the coordination store. The kinds share no values,
 * so a release that changes one loses them. Thread-safe.
 */
public final class StateKinds implements ShardCallInterceptor {

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final Map<String, String> unchecked = new ConcurrentHashMap<>();

	private final CoordinationStore store;

	private final String prefix;

	private final String service;

	private final StateReport report;

	public StateKinds(CoordinationStore store, String prefix, String service, StateReport report) {
		this.store = store;
		this.prefix = Keys.child(Keys.child(prefix, ".state-kinds"), service);
		this.service = service;
		this.report = report;
	}

	/** Notes a state, which is compared with the record when the next shard is added. */
	public void declared(String name, String kind) {
		this.unchecked.put(name, kind);
	}

	@Override
	public byte @Nullable [] intercept(Event event, Shard shard, Call call) throws Exception {
		if (event == Event.ADD && shard.service().equals(this.service)) {
			this.unchecked.forEach((name, kind) -> check(name, kind, shard));
		}
		return call.proceed();
	}

	private void check(String name, String kind, Shard shard) {
		BlockingStore store = BlockingStore.of(this.store, TIMEOUT, IllegalStateException::new);
		String key = Keys.child(this.prefix, PortableName.of(name));
		Entry before = store.get(key);
		if (before == null) {
			store.commit(Transaction.builder().ifAbsent(key).put(key, kind).build());
		}
		else if (!before.value().equals(kind)
				&& store.commit(Transaction.builder().ifUnchanged(key, before.revision()).put(key, kind).build())) {
			this.report.lost(shard,
					"the keyed state '" + name + "' was " + before.value() + " and is now " + kind
							+ ", so no shard sees its former values. To keep them, declare it as before, "
							+ "and give the new state another name");
		}
		this.unchecked.remove(name);
	}

}
