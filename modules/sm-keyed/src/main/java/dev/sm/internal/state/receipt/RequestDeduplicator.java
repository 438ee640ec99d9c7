package dev.sm.internal.state.receipt;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.SharedRuns;
import dev.sm.internal.keyed.Limits;
import dev.sm.internal.keyed.RunningChange;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.state.RequestIdReusedException;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.QueryTimeoutException;
import org.springframework.util.Assert;

/**
 * Commits the update of a request at most once, and returns the stored answer to every
 * retry. Each request goes through these steps:
 * <ol>
 * <li>Lock the request id in memory, which waits for a concurrent duplicate.</li>
 * <li>Look up the request's {@link Receipt}. If it exists, skip to the last step.</li>
 * <li>Run the change function, and create a receipt from its answer.</li>
 * <li>Commit the receipt together with the value.</li>
 * <li>After any exception in the previous two steps, look up the receipt again.</li>
 * <li>Compare the request's fingerprint with the fingerprint in the receipt.</li>
 * </ol>
 * The primary key of the receipt table prevents a second commit. However, a duplicate
 * that violates the primary key fails its whole group commit, so the first two steps
 * protect the other requests for the same key. Nothing is kept in memory between
 * requests, so a handoff or a failover leaves no stale data. Thread-safe.
 */
public final class RequestDeduplicator {

	/** Hashes are truncated to 128 bits, which keeps the primary key small. */
	private static final int HASH_HEX_DIGITS = 32;

	/** One lock for each request, so that other requests for the same key do not wait. */
	private final KeyLocks requestLocks = new KeyLocks();

	private final ReceiptStore store;

	/**
	 * Runs one query at a time for each key, so that a hot key does not exhaust the
	 * connection pool.
	 */
	private final SharedRuns<StateKey, String, List<Receipt>> lookups;

	private final Duration retention;

	private final Clock clock;

	private final RequestCounters counters;

	public RequestDeduplicator(ReceiptStore store, Duration retention, Clock clock, RequestCounters counters) {
		this.store = store;
		this.lookups = new SharedRuns<>(KeyLocks.TIMEOUT, store::findReceipts);
		this.retention = retention;
		this.clock = clock;
		this.counters = counters;
	}

	/**
	 * Runs the update of a request unless the request already has a receipt, and returns
	 * the JSON of the answer in either case.
	 */
	public byte[] execute(StateKey key, String requestId, String fingerprint, Update update) {
		checkRequest(key.state(), requestId, fingerprint);
		Request request = request(key, requestId, fingerprint);
		StateKey lockKey = new StateKey(key.service(), key.state(), request.hash());
		try (KeyLocks.Lock _ = this.requestLocks.lock(lockKey, KeyLocks.TIMEOUT)) {
			// Guarantee S8: a retry must get the stored answer of the first commit,
			// instead of running the change again.
			Receipt earlier = find(key, request.hash());
			if (earlier == null) {
				Limits.requireRequestId(requestId, key.state());
			}
			Receipt receipt = (earlier != null) ? earlier
					: commitOrFindAgain(key, request.hash(), () -> update.commit(request::newReceipt));
			return request.answerOf(receipt, earlier != null);
		}
	}

	/** Identifies a request, for a caller that has its own lock and its own lookup. */
	public Request request(StateKey key, String requestId, String fingerprint) {
		// Both hashes are stored, so their computation must never change. Otherwise,
		// after an upgrade, the retries of earlier requests would be applied again or
		// rejected.
		String requestHash = hash(key, requestId);
		return new Request(key, requestHash, hash(requestHash + fingerprint));
	}

	/** Returns the hash by which the receipt of a request is found. */
	public static String hash(StateKey key, String requestId) {
		return hash(String.join("\n", key.service(), key.state(), key.hash(), requestId));
	}

	/** Throws if a request is invalid, or this thread must not make one. */
	public void checkRequest(String state, String requestId, String fingerprint) {
		// Reject a call inside another change even if there is no transaction. The
		// enclosing change may get a transaction only when its key is contended, so the
		// call would otherwise pass in tests and fail under load.
		Assert.state(!this.store.isInTransaction() && RunningChange.current() == null,
				() -> "invokeOnce was called on '" + state + "' inside a transaction or another change, "
						+ "whose other writes a retry would repeat. Remove @Transactional or call it outside, "
						+ "and send a message for those writes");
		Assert.hasText(requestId, () -> "A request id for state '" + state + "' must not be blank");
		if (requestId.length() > Limits.MAX_JSON_BYTES) {
			// Too long even to look for a receipt from a release without limits.
			Limits.requireRequestId(requestId, state);
		}
		Assert.notNull(fingerprint, () -> "A fingerprint for state '" + state + "' must not be null");
	}

	/**
	 * Commits a request, and returns its receipt. After an exception, this method looks
	 * up the receipt again, and rethrows the exception only if there is none. If that
	 * lookup fails too, its exception is thrown instead, because the caller could mistake
	 * the original exception for a final rejection.
	 * <p>
	 * Guarantee S8: a request may have committed despite the exception. The commit may
	 * have succeeded although it threw, or an earlier attempt may have committed since
	 * the first lookup. The change may even have thrown "not enough money" because of
	 * that attempt's debit.
	 */
	private Receipt commitOrFindAgain(StateKey key, String requestHash, Supplier<Receipt> commit) {
		try {
			return commit.get();
		}
		catch (Exception ex) {
			Receipt committed = find(key, requestHash);
			if (committed == null) {
				throw ex;
			}
			return committed;
		}
	}

	/** Returns the committed receipt of a request, or {@code null} if it has none. */
	private @Nullable Receipt find(StateKey key, String requestHash) {
		List<Receipt> found = this.lookups.runInterruptibly(key, requestHash)
			.orElseThrow(() -> new QueryTimeoutException("The lookup of a request id in state '" + key.state()
					+ "' timed out or was interrupted. Retry the request with the same id"));
		return found.stream().filter((receipt) -> receipt.requestHash().equals(requestHash)).findFirst().orElse(null);
	}

	private static String hash(String text) {
		return RowHash.of(text).substring(0, HASH_HEX_DIGITS);
	}

	/** One request for one key. */
	public final class Request {

		private final StateKey key;

		private final String hash;

		private final String fingerprintHash;

		private Request(StateKey key, String hash, String fingerprintHash) {
			this.key = key;
			this.hash = hash;
			this.fingerprintHash = fingerprintHash;
		}

		public String hash() {
			return this.hash;
		}

		public Receipt newReceipt(byte[] answer) {
			return new Receipt(this.hash, this.key.hash(), this.fingerprintHash, answer,
					RequestDeduplicator.this.clock.millis() + RequestDeduplicator.this.retention.toMillis());
		}

		/**
		 * Returns the JSON of the answer in a committed receipt with this request's id.
		 * @param repeated whether the receipt was there before this attempt
		 * @throws RequestIdReusedException if it belongs to another request
		 */
		public byte[] answerOf(Receipt receipt, boolean repeated) {
			if (!receipt.fingerprintHash().equals(this.fingerprintHash)) {
				RequestDeduplicator.this.counters.reused.increment();
				throw new RequestIdReusedException(
						"A key of state '" + this.key.state() + "' already has a request with "
								+ "this id and another fingerprint. Nothing was changed. Give each request its own id");
			}
			if (repeated) {
				RequestDeduplicator.this.counters.repeated.increment();
			}
			return receipt.answer();
		}

	}

	/** The update to run for a request that has no receipt yet. */
	public interface Update {

		/**
		 * Runs the change, commits it together with its receipt, and returns the receipt.
		 * @param newReceipt creates the receipt from the JSON of the change's answer
		 */
		Receipt commit(Function<byte[], Receipt> newReceipt);

	}

}
