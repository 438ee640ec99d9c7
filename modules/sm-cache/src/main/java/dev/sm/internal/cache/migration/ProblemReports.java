package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.Objects;
import java.util.stream.StreamSupport;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.StoreCache;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shares the reasons why a migration cannot advance. Only the instance that has a problem
 * knows of it, but an operator may ask any instance. So each one keeps its problem in the
 * coordination store, until it is solved or the session ends. Runs on the event loop;
 * {@link #first()} may be called on any thread.
 */
final class ProblemReports {

	private static final Logger logger = LoggerFactory.getLogger(ProblemReports.class);

	private static final Duration WRITE_INTERVAL = Duration.ofMillis(500);

	private final MigrationContext context;

	private final MigrationSupport support;

	private final StoreCache storeCache;

	/** The key of this instance's report. */
	private final String key;

	private @Nullable String session;

	private @Nullable String own;

	private boolean writing;

	private volatile @Nullable String first;

	ProblemReports(MigrationContext context, MigrationSupport support, StoreCache storeCache, String key) {
		this.context = context;
		this.support = support;
		this.storeCache = storeCache;
		this.key = key;
	}

	/** Returns the problem of this instance or of another one, or {@code null}. */
	@Nullable String first() {
		return this.first;
	}

	/** Sets the session to write with, or {@code null} to stop writing. */
	void setSession(@Nullable String session) {
		this.session = session;
		publish();
	}

	/** Sets this instance's problem, and reads those of the others. */
	void update(@Nullable String problem) {
		this.own = problem;
		String foreign = StreamSupport
			.stream(this.storeCache.below(this.context.names().problems()).spliterator(), false)
			.filter((report) -> !report.key().equals(this.key))
			.map(Entry::value)
			.findFirst()
			.orElse(null);
		// An instance has logged its own problem where it found it.
		if (problem == null && foreign != null && !foreign.equals(this.first)) {
			logger.warn("The migration of pool '{}' has a problem: {}", this.context.pool(), foreign);
		}
		this.first = (problem != null) ? problem : foreign;
		publish();
	}

	/**
	 * Writes or deletes this instance's report if the store has another one. It looks
	 * again after each write, which may have failed or been outdated.
	 */
	private void publish() {
		Entry stored = this.storeCache.get(this.key);
		if (this.session == null || this.writing
				|| Objects.equals(this.own, (stored != null) ? stored.value() : null)) {
			return;
		}
		this.writing = true;
		Transaction.Builder change = (this.own != null) ? Transaction.builder().put(this.key, this.own, this.session)
				: Transaction.builder().delete(this.key);
		Futures.send(() -> this.context.store().commit(change.build()))
			.whenComplete((result, failure) -> this.support.later().run(WRITE_INTERVAL.toNanos(), () -> {
				this.writing = false;
				publish();
			}));
	}

}
