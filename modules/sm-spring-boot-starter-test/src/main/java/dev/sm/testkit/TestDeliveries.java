package dev.sm.testkit;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.ListeningShards;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.test.context.event.annotation.AfterTestExecution;
import org.springframework.test.context.event.annotation.AfterTestMethod;
import org.springframework.test.context.event.annotation.PrepareTestInstance;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs the listeners of a context with {@link AutoConfigureInboxes}. After each test, it
 * stops them before Spring resets the mocks, and deletes what still waits. Thread-safe.
 */
final class TestDeliveries implements MessageRuntime.Cluster {

	private static final Logger logger = LoggerFactory.getLogger(AutoConfigureInboxes.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final ListeningShards shards = new ListeningShards();

	private final MessageRuntime runtime;

	private final ShardingRuntime sharding;

	private final String service;

	private final PausableScheduler scheduler;

	private final Supplier<TestRows> rows;

	private final Supplier<Clock> clock;

	/** Counts the commits of rows that are due soon. */
	private final AtomicLong notices = new AtomicLong();

	/** How many of the notices somebody has waited for. */
	private volatile long awaited;

	/** Whether this test may have committed a row. Other tests cost no statement. */
	private volatile boolean mayHaveRows;

	TestDeliveries(MessageRuntime.Settings settings, ShardingRuntime sharding, PausableScheduler scheduler,
			Supplier<TestRows> rows, Supplier<Clock> clock) {
		this.sharding = sharding;
		this.service = settings.service();
		this.scheduler = scheduler;
		this.rows = rows;
		this.clock = clock;
		this.runtime = new MessageRuntime(settings, scheduler, this, this.shards);
	}

	MessageRuntime runtime() {
		return this.runtime;
	}

	TestRows rows() {
		return this.rows.get();
	}

	Clock clock() {
		return this.clock.get();
	}

	/**
	 * Delivers a key's next due timer or message on this thread, and in its transaction.
	 * That is the only way to deliver a row that will never commit.
	 * @return whether the listener has handled one
	 */
	boolean deliverNext(String inbox, String key) {
		ListeningShards.ListeningShard listeningShard = this.shards.find(key, this.shards.addCount());
		if (listeningShard == null) {
			return false;
		}
		String hash = RowHash.of(key);
		long nowEpochMillis = clock().millis();
		List<StoredMessage> next = rows().table().reader().read(inbox, List.of(hash), 1, 1, nowEpochMillis).get(hash);
		if (next == null || !next.get(0).isReady(nowEpochMillis)) {
			return false;
		}
		return this.runtime.inbox(inbox).deliverer().deliver(next.get(0), listeningShard.view, false, () -> false);
	}

	@Override
	public int shardCount() {
		return this.sharding.settings(this.service).count();
	}

	@Override
	public void participate() {
		this.sharding.manager(this.service).participate();
	}

	@Override
	public void notifyOwner(String shardId, String notice) {
		this.runtime.onNotice(notice);
		this.notices.incrementAndGet();
	}

	void noteSend() {
		this.mayHaveRows = true;
	}

	/**
	 * Waits for the listeners of what has committed, and of all that they send in turn.
	 */
	void awaitListeners() {
		long seen = this.notices.get();
		if (seen != this.awaited) {
			awaitIdle(() -> true);
			this.awaited = seen;
		}
	}

	private void awaitIdle(BooleanSupplier condition) {
		if (!this.scheduler.awaitIdle(condition, TIMEOUT)) {
			logger.warn("The listeners of inboxes have not finished within {} s, so the test goes on without them",
					TIMEOUT.toSeconds());
		}
	}

	/**
	 * Listeners begin shortly after their shards are held, also when a paused context has
	 * restarted.
	 */
	@PrepareTestInstance
	void awaitStart() {
		if (!this.runtime.names().isEmpty()) {
			int held = this.sharding.manager(this.service).held().size();
			awaitIdle(() -> this.shards.openShards().size() >= held);
		}
	}

	@AfterTestExecution
	void stopListeners() {
		this.scheduler.pause();
		if (this.mayHaveRows) {
			awaitIdle(() -> true);
		}
	}

	/**
	 * Spring calls this before it ends the test's transaction, whose locks the delete
	 * might wait for.
	 */
	@AfterTestMethod
	void afterTest() {
		if (!TestTransaction.isActive()) {
			deleteRows();
			return;
		}
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public void afterCompletion(int status) {
				deleteRows();
			}
		});
	}

	private void deleteRows() {
		try {
			if (this.mayHaveRows) {
				this.mayHaveRows = false;
				rows().deleteAll();
			}
		}
		finally {
			this.scheduler.resume();
		}
	}

}
