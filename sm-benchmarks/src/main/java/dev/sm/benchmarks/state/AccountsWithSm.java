package dev.sm.benchmarks.state;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

import dev.sm.call.ShardKey;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.jspecify.annotations.Nullable;

import org.springframework.transaction.support.TransactionTemplate;

/** Accounts in durable states, with an inbox whose listener does nothing. */
class AccountsWithSm implements Accounts {

	private final Map<Dataset, KeyedState<Account>> states = new EnumMap<>(Dataset.class);

	private final Inbox<Account> inbox;

	private final TransactionTemplate transactions;

	private volatile CompletableFuture<Boolean> gate = CompletableFuture.completedFuture(true);

	AccountsWithSm(KeyedStates states, Inboxes inboxes, TransactionTemplate transactions) {
		for (Dataset data : Dataset.values()) {
			this.states.put(data, states.durable(data.storedName(), Account.class));
		}
		this.inbox = inboxes.atLeastOnce("accounts", Account.class, (delivery) -> this.gate.join());
		this.transactions = transactions;
	}

	/** Blocks the listener until the result completes, so that only senders are timed. */
	CompletableFuture<Boolean> blockListener() {
		this.gate = new CompletableFuture<>();
		return this.gate;
	}

	@Override
	public void add(Dataset data, @ShardKey String key) {
		state(data).update(key, (old) -> next(data, old));
	}

	@Override
	public void addOnce(Dataset data, @ShardKey(idempotent = true) String key, String requestId) {
		state(data).invokeOnce(key, requestId, "add 1", Long.class, (entry) -> {
			Account next = next(data, entry.getValue());
			entry.setValue(next);
			return next.n();
		});
	}

	@Override
	public void addAndSend(Dataset data, @ShardKey String key) {
		addAnd(data, key, (next) -> this.inbox.send(key, next));
	}

	@Override
	public void addAndSchedule(Dataset data, @ShardKey String key, String timer) {
		addAnd(data, key, (next) -> this.inbox.schedule(key, timer, next, DUE));
	}

	private void addAnd(Dataset data, String key, Consumer<Account> action) {
		state(data).update(key, (old) -> {
			Account next = next(data, old);
			action.accept(next);
			return next;
		});
	}

	@Override
	public void create(Dataset data, @ShardKey String key) {
		add(data, key);
	}

	@Override
	public void remove(Dataset data, @ShardKey String key) {
		state(data).remove(key);
	}

	@Override
	public long read(Dataset data, @ShardKey(idempotent = true) String key) {
		return Objects.requireNonNull(state(data).get(key)).n();
	}

	@Override
	public long scan(Dataset data) {
		try (Stream<Map.Entry<String, Account>> entries = state(data).scan()) {
			return entries.mapToLong((entry) -> entry.getValue().n()).sum();
		}
	}

	@Override
	public void sendAll(List<String> keys) {
		this.transactions.executeWithoutResult(
				(status) -> this.inbox.sendAll(keys.stream().map((key) -> Map.entry(key, MESSAGE)).toList()));
	}

	@Override
	public void scheduleAll(List<String> keys) {
		this.transactions.executeWithoutResult((status) -> this.inbox
			.scheduleAll(keys.stream().map((key) -> new Inbox.Timer<>(key, MESSAGE, DUE)).toList()));
	}

	@Override
	public void unscheduleAll(List<String> keys) {
		this.transactions.executeWithoutResult((status) -> this.inbox.unscheduleAll(keys));
	}

	private KeyedState<Account> state(Dataset data) {
		return Objects.requireNonNull(this.states.get(data));
	}

	private static Account next(Dataset data, @Nullable Account old) {
		return data.account((old != null) ? old.n() + 1 : 1);
	}

}
