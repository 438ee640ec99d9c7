package dev.sm.internal.state;

import java.time.Clock;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.internal.ownership.RunningChange;
import dev.sm.internal.schema.RowHash;
import dev.sm.state.RequestIdReusedException;

import org.springframework.util.Assert;

/**
 * Commits the update of a request at most once, and gives its answer to every retry
 * (guarantee S8). A request takes these steps:
 * <ol>
 * <li>It locks its id in memory, and so waits for a concurrent duplicate.</li>
 * <li>It looks up its {@link Receipt}. If there is one, it goes to the last step.</li>
 * <li>It runs its change, whose answer becomes a new receipt.</li>
 * <li>It commits the receipt together with the value.</li>
 * <li>After any exception in the previous two steps, it looks up its receipt again.</li>
 * <li>It compares its fingerprint with that of the receipt.</li>
 * </ol>
 * The primary key of the receipts is what prevents a second commit. But a duplicate that
 * violates it fails its whole group commit, so the first two steps protect the other
 * requests for the key. Nothing stays in memory between requests, so a handoff or a
 * failover leaves nothing stale. Thread-safe.
 */
final class RequestDeduplicator {

	/** Hashes are cut to 128 bits, which keeps the primary key small. */
	private static final int HASH_HEX_DIGITS = 32;

	/** One lock for each request, so that other requests for the same key do not wait. */
	private final KeyLocks requestLocks = new KeyLocks();

	private final DurableStrategy strategy;

	private final ReceiptFinder finder;

	private final Duration retention;

	private final Clock clock;

	private final RequestCounters counters;

	RequestDeduplicator(DurableStrategy strategy, Duration retention, Clock clock, RequestCounters counters) {
		this.strategy = strategy;
		this.finder = new ReceiptFinder(strategy);
		this.retention = retention;
		this.clock = clock;
		this.counters = counters;
	}

	/** Returns the strategy that stores the receipts, and with which updates commit. */
	DurableStrategy strategy() {
		return this.strategy;
	}

	/** Returns the JSON of a request's answer, and runs its update if it has none yet. */
	@SuppressWarnings("try")
	byte[] execute(StateKey key, String requestId, String fingerprint, Update update) {
		checkRequest(key, requestId, fingerprint);
		// Both hashes are stored. If a release computed them differently, it would book
		// the retries of earlier requests again, or refuse them.
		String requestHash = hash(String.join("\n", key.service(), key.state(), key.hash(), requestId));
		String fingerprintHash = hash(requestHash + fingerprint);
		Function<byte[], Receipt> newReceipt = (answer) -> new Receipt(requestHash, fingerprintHash, answer,
				this.clock.millis() + this.retention.toMillis());
		StateKey lockKey = new StateKey(key.service(), key.state(), requestHash);
		try (KeyLocks.Lock lock = this.requestLocks.lock(lockKey, WriteStrategy.LOCK_TIMEOUT)) {
			Receipt earlier = this.finder.find(key, requestHash);
			Receipt receipt = (earlier != null) ? earlier
					: commitOrFindAgain(key, requestHash, () -> update.commit(newReceipt));
			if (!receipt.fingerprintHash().equals(fingerprintHash)) {
				this.counters.reused.increment();
				throw new RequestIdReusedException("A key of state '" + key.state() + "' already has a request with "
						+ "this id and another fingerprint. Nothing was changed. Give each request its own id");
			}
			if (earlier != null) {
				this.counters.repeated.increment();
			}
			return receipt.answer();
		}
	}

	private void checkRequest(StateKey key, String requestId, String fingerprint) {
		// An enclosing change runs in a transaction only when its key is contended. If it
		// were allowed at other times, the call would pass tests and fail under load.
		Assert.state(!this.strategy.isInTransaction() && RunningChange
			.current() == null, () -> "invokeOnce was called on state '" + key.state()
					+ "' inside a transaction or another change, "
					+ "whose other writes a retry would repeat. Call it outside, and send a message for those writes");
		Assert.hasText(requestId, () -> "A request id for state '" + key.state() + "' must not be blank");
		Assert.notNull(fingerprint, () -> "A fingerprint for state '" + key.state() + "' must not be null");
	}

	/**
	 * Commits a request, or after a failure, returns the receipt that it has anyway. The
	 * commit may have succeeded although it threw, or an earlier attempt may have
	 * committed since the first lookup. The change may even have thrown "not enough
	 * money" because of that attempt's debit. So if the lookup fails too, the caller gets
	 * the lookup's exception, and not one that it could take for a final refusal.
	 */
	private Receipt commitOrFindAgain(StateKey key, String requestHash, Supplier<Receipt> commit) {
		try {
			return commit.get();
		}
		catch (Exception ex) {
			Receipt committed = this.finder.find(key, requestHash);
			if (committed == null) {
				throw ex;
			}
			return committed;
		}
	}

	private static String hash(String text) {
		return RowHash.of(text).substring(0, HASH_HEX_DIGITS);
	}

	/** The update that a request asks for. */
	interface Update {

		/**
		 * Runs the change, commits it together with its receipt, and returns the receipt.
		 * @param newReceipt creates the receipt from the JSON of the change's answer
		 */
		Receipt commit(Function<byte[], Receipt> newReceipt);

	}

}
