package dev.sm.internal.state.rows;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import dev.sm.internal.fence.DefaultTransactions;
import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.jdbc.JpaSessions;
import dev.sm.internal.keyed.Limits;
import dev.sm.internal.keyed.RunningChange;
import dev.sm.internal.message.MessageContext;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.state.key.KeyAccessCheck;
import dev.sm.internal.state.receipt.AnswerCodec;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.receipt.RequestDeduplicator;
import dev.sm.internal.state.receipt.RequestDeduplicator.Request;
import dev.sm.internal.state.rows.RowGroup.Member;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.json.ValueMapper;
import dev.sm.shard.Shard;
import dev.sm.state.KeyedRows;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;
import org.springframework.util.function.SingletonSupplier;

/**
 * The rows of one table, as the application has declared them. An update runs in its
 * caller's transaction if there is one, and otherwise joins a {@link RowGroup}.
 * Thread-safe.
 */
public final class DeclaredRows<V> implements KeyedRows<V> {

	/** The newest group of each row, until it has ended. */
	private final Map<GroupKey, RowGroup<V>> groups = new ConcurrentHashMap<>();

	private final RowsDeclaration declaration;

	private final String name;

	private final Resources resources;

	private final DefaultTransactions transactions;

	private final AnswerCodec answerCodec;

	/** Lazy, because Hibernate or a script may create the table after the declaration. */
	private final SingletonSupplier<RowGroup.Target<V>> target;

	private volatile boolean hasEntity;

	/**
	 * Creates the rows without looking at their table yet.
	 * @param sizes is told the number of callers in each group
	 */
	public DeclaredRows(RowsDeclaration declaration, Class<V> type, Resources resources, IntConsumer sizes) {
		this.declaration = declaration;
		this.name = declaration.name();
		this.resources = resources;
		this.transactions = resources.database().fence().transactions();
		this.answerCodec = new AnswerCodec(resources.mapper(), this.name);
		this.target = SingletonSupplier.of(() -> new RowGroup.Target<>(this.name,
				resources.database()
					.onSeparateConnection((connection) -> new RowTable<>(declaration, type, this.hasEntity,
							resources.database(), connection)),
				this.transactions, resources.timeout(), sizes));
	}

	public RowsDeclaration declaration() {
		return this.declaration;
	}

	/**
	 * Checks the table against the declaration. Otherwise the first update does that.
	 * @throws StartFailureException if they do not fit
	 */
	public void checkTable() {
		this.target.obtain();
	}

	/** Records that a JPA entity has this table. Call it before the table is checked. */
	public void recordEntity() {
		this.hasEntity = true;
	}

	/** Whether each write raises the given column, because it is a version. */
	public boolean raisesVersion(String column) {
		return this.target.obtain().table().mapping().raisesVersion(column);
	}

	/**
	 * Returns the type of a column's component, boxed, or {@code null} if it has none.
	 */
	public @Nullable Class<?> componentType(String column) {
		return this.target.obtain().table().mapping().componentType(column);
	}

	@Override
	public V update(String key, UnaryOperator<V> change) {
		Shard shard = requireShard(key);
		TransactionState callers = this.transactions.current();
		return run(shard, key, null, (row) -> {
			row.change(key, callers, (entry) -> entry.setValue(change.apply(entry.getValue())));
			return row.value();
		});
	}

	@Override
	public <R extends @Nullable Object> R invoke(String key, Function<Map.Entry<String, V>, R> change) {
		Shard shard = requireShard(key);
		TransactionState callers = this.transactions.current();
		return run(shard, key, null, (row) -> row.change(key, callers, change));
	}

	// The codec reads answers of type R, and null only if the function has returned null.
	@Override
	@SuppressWarnings({ "NullAway", "unchecked" })
	public <R extends @Nullable Object> R invokeOnce(String key, String requestId, String fingerprint,
			Class<R> answerType, Function<Map.Entry<String, V>, R> change) {
		Shard shard = requireShard(key);
		RequestDeduplicator deduplicator = this.resources.deduplicator();
		deduplicator.checkRequest(this.name, requestId, fingerprint);
		Limits.requireRequestId(requestId, this.name);
		Supplier<byte[]> answer = run(shard, key, requestId, (row) -> {
			Request request = deduplicator.request(row.key(), requestId, fingerprint);
			Receipt earlier = row.receipt(request.hash());
			if (earlier != null) {
				return () -> request.answerOf(earlier, true);
			}
			byte[] json = row.change(key, null, (entry) -> this.answerCodec.write(change.apply(entry), answerType));
			row.addNew(request.newReceipt(json));
			return () -> json;
		});
		return (R) this.answerCodec.read(answer.get(), answerType);
	}

	private Shard requireShard(String key) {
		RunningChange.rejectUpdateInsideRow(this.name);
		Shard shard = this.resources.accessCheck().requireShard(this.name, key);
		Limits.requireKey(key, () -> "A key of '" + this.name + "'");
		return shard;
	}

	/**
	 * Runs work on a locked row, and writes what it has changed.
	 * @param requestId the request whose receipt the work needs, if any
	 */
	// NullAway cannot see that the result is null only if the work has returned null.
	@SuppressWarnings("NullAway")
	private <R extends @Nullable Object> R run(Shard shard, String key, @Nullable String requestId,
			Function<LockedRow<V>, R> work) {
		Object parsedKey = this.target.obtain().table().parseKey(key);
		AtomicReference<@Nullable R> result = new AtomicReference<>();
		Consumer<LockedRow<V>> change = (row) -> result.set(work.apply(row));
		TransactionState callers = this.transactions.current();
		if (callers != null) {
			runInTransaction(callers, parsedKey, shard, change);
			return result.get();
		}
		// The leader's thread decides the tenant of the transaction.
		GroupKey groupKey = new GroupKey(parsedKey, shard, this.resources.context().capture(),
				JpaSessions.threadMayHoldConnection());
		if (!runInGroup(groupKey, new Member<>(requestId, change), true)) {
			runInGroup(groupKey, new Member<>(requestId, change), false);
		}
		return result.get();
	}

	private void runInTransaction(TransactionState transaction, Object key, Shard shard,
			Consumer<LockedRow<V>> change) {
		Assert.state(!transaction.status().isReadOnly(), () -> "A row of '" + this.name
				+ "' cannot be updated in a read-only transaction. Remove 'readOnly', or update it outside");
		// A pending change of the row's entity would be missing from the value, and would
		// overwrite the result at the commit.
		transaction.status().flush();
		RowTable<V> table = this.target.obtain().table();
		LockedRow<V> row = table.lock(key, shard, transaction, transaction.remainingSeconds(this.resources.timeout()));
		change.accept(row);
		table.write(key, row);
	}

	/**
	 * Runs a change in the row's newest group, or in a new one behind that.
	 * @param shared whether other callers may be in the same group
	 * @return false if the database has rejected the write of a shared group
	 */
	private boolean runInGroup(GroupKey key, Member<V> member, boolean shared) {
		RowGroup.Target<V> target = this.target.obtain();
		RowGroup<V> group = this.groups.compute(key, (same, newest) -> (shared && newest != null && newest.join(member))
				? newest : new RowGroup<>(target, key.key(), key.shard(), member, shared, newest));
		return group.run(member, () -> this.groups.remove(key, group));
	}

	/**
	 * What rows need from their instance.
	 *
	 * @param database has the connections and the receipts
	 * @param timeout how long an update waits for its row, and a group for its changes
	 */
	public record Resources(JdbcStateTable database, RequestDeduplicator deduplicator, KeyAccessCheck accessCheck,
			MessageContext context, ValueMapper mapper, Duration timeout) {
	}

	/**
	 * What the callers of one group have in common.
	 *
	 * @param context the values of their {@code ThreadLocalAccessor} beans
	 * @param holdsConnection whether they may hold a connection already, as in a callback
	 * after a commit. Such callers could take all permits for transactions while they
	 * wait for a leader that has none, whereas one of their own has its permit
	 */
	private record GroupKey(Object key, Shard shard, String context, boolean holdsConnection) {
	}

}
