package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

import dev.sm.fixture.SwitchableStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/** Refreshes that overlap, and refreshes in transactions. */
class ShardRefreshTests {

	private final SwitchableStore store = new SwitchableStore(
			LocalCoordinationStore.shared("test-" + UUID.randomUUID()));

	private final SpecBatchWriter writer = new UserRequestWriter(this.store, TestSettings.participant("/sm", "p1"),
			TestSettings.service("orders", 0))
		.batch();

	private final TransactionTemplate transactions = new TransactionTemplate(
			new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));

	private final AtomicInteger ended = new AtomicInteger();

	private final ShardRefresh one = new ShardRefresh("orders", this::query, this.writer, this.ended::incrementAndGet);

	private final ShardRefresh other = new ShardRefresh("orders", this::query, this.writer,
			this.ended::incrementAndGet);

	private Map<String, String> rows = Map.of("a", "first");

	private int queries;

	@AfterEach
	void close() {
		this.store.close();
	}

	@Test
	void resultThatCannotBeStoredDoesNotLetOldShardsRun() {
		BooleanSupplier storeResult = this.one.list();
		this.store.cut();
		assertThatRuntimeException().isThrownBy(storeResult::getAsBoolean);
		assertThat(this.ended).hasValue(0);
	}

	@Test
	void editThatAnotherInstanceHasStoredCanBeUndone() {
		refresh(this.one, Map.of("a", "first"));
		refresh(this.other, Map.of("a", "mistake"));
		refresh(this.one, Map.of("a", "first"));
		assertThat(stored()).isEqualTo(this.rows);
	}

	@Test
	void slowQueryUndoesNoLaterRefresh() {
		refresh(this.one, Map.of("edited", "1", "editedTwice", "1", "deleted", "1", "recreated", "1"));
		this.rows = Map.of("edited", "1", "editedTwice", "2", "deleted", "1");
		BooleanSupplier slow = this.one.list();
		refresh(this.other, Map.of("edited", "2", "editedTwice", "3", "created", "1", "recreated", "2"));
		assertThat(slow.getAsBoolean()).isFalse();
		assertThat(stored()).isEqualTo(this.rows);
	}

	@Test
	void unchangedResultNeedsNoStore() {
		refresh(this.one, this.rows);
		Map<String, String> known = this.writer.texts();
		this.store.cut();
		assertThat(this.one.list(known).getAsBoolean()).isTrue();
	}

	@Test
	void refreshesOfATransactionRunOnceAfterItsCommit() {
		this.transactions.executeWithoutResult((status) -> {
			request();
			request();
			assertThat(stored()).isEmpty();
		});
		assertThat(stored()).isEqualTo(this.rows);
		assertThat(this.queries).isOne();
	}

	@Test
	void rollbackRefreshesNothing() {
		this.transactions.executeWithoutResult((status) -> {
			request();
			status.setRollbackOnly();
		});
		assertThat(this.queries).isZero();
	}

	@Test
	void refreshInTheApplicationsOwnAfterCommitIsNotLost() {
		this.transactions.executeWithoutResult(
				(status) -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

					@Override
					public void afterCommit() {
						request();
					}

				}));
		assertThat(stored()).isEqualTo(this.rows);
	}

	@Test
	void methodDoesNotSeeTheCallersTenant() {
		ThreadLocal<String> tenant = new InheritableThreadLocal<>();
		tenant.set("acme");
		requests(() -> (tenant.get() != null) ? List.of() : query()).request();
		assertThat(stored()).isEqualTo(this.rows);
	}

	@Test
	@Timeout(60)
	void callerWithAConnectionGoesOnWhileTheMethodWaitsForOne() {
		CountDownLatch connection = new CountDownLatch(1);
		RefreshRequests requests = requests(() -> {
			connection.await();
			return query();
		});
		this.transactions.executeWithoutResult((status) -> RefreshAfterCommit.run("orders", requests::request));
		connection.countDown();
		Instances.eventually().until(() -> stored().equals(this.rows));
	}

	/** Many of them would empty the pool, from which the refresh needs a connection. */
	@Test
	void onlyOneCallerWithAConnectionWaitsAtATime() {
		CountDownLatch connection = new CountDownLatch(1);
		RefreshRequests requests = requests(() -> {
			connection.await();
			return query();
		});
		try {
			Thread first = requestInTransaction(requests);
			Thread second = requestInTransaction(requests);
			assertThat(List.of(second, first)).anyMatch((caller) -> !isWaiting(caller));
		}
		finally {
			connection.countDown();
		}
		Instances.eventually().until(() -> !requests.isPending());
	}

	/** Starts a caller, and returns when it waits or has ended. */
	private Thread requestInTransaction(RefreshRequests requests) {
		Thread caller = new Thread(() -> this.transactions.executeWithoutResult((status) -> requests.request()));
		caller.start();
		Instances.eventually().until(() -> isWaiting(caller) || !caller.isAlive());
		return caller;
	}

	private static boolean isWaiting(Thread thread) {
		return thread.getState() == Thread.State.TIMED_WAITING;
	}

	private RefreshRequests requests(Callable<Collection<ShardSpec>> method) {
		return new RefreshRequests("orders",
				new ShardRefresh("orders", method, this.writer, this.ended::incrementAndGet), Duration.ofHours(1));
	}

	private void request() {
		RefreshAfterCommit.run("orders", () -> refresh(this.one, this.rows));
	}

	private void refresh(ShardRefresh instance, Map<String, String> rows) {
		this.rows = rows;
		assertThat(instance.list().getAsBoolean()).isTrue();
	}

	private List<ShardSpec> query() {
		this.queries++;
		return this.rows.entrySet()
			.stream()
			.map((row) -> ShardSpec.builder(row.getKey()).task(row.getValue()).build())
			.toList();
	}

	private Map<String, String> stored() {
		Map<String, String> tasks = new TreeMap<>();
		this.writer.texts().forEach((id, text) -> tasks.put(id, UserRequests.readSpec(id, text).task()));
		return tasks;
	}

}
