package dev.sm.internal.state.durable;

import java.io.EOFException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.concurrent.InterruptScope;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.UndeliveredInbox;
import dev.sm.message.Inbox;
import dev.sm.state.KeyedState;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.util.function.ThrowingSupplier;
import org.springframework.web.util.DisconnectedClientHelper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Durable updates that share a write. The test takes all connections of the pool, so the
 * first write waits and later updates gather behind it.
 */
class GroupCommitTests {

	private final HikariDataSource pool = new HikariDataSource();

	private final List<Connection> taken = new ArrayList<>();

	private final AtomicInteger writes = new AtomicInteger();

	private final AtomicBoolean refuseWrites = new AtomicBoolean();

	private final AtomicBoolean closed = new AtomicBoolean();

	private Owner owner;

	private KeyedState<String> texts;

	@BeforeEach
	void start() {
		this.pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID() + ";LOCK_TIMEOUT=30000");
		this.pool.setMaximumPoolSize(3);
		this.owner = new Owner(new DelegatingDataSource(this.pool) {

			@Override
			public Connection getConnection() throws SQLException {
				if (GroupCommitTests.this.closed.get()) {
					throw new SQLException("closed", "08006", new EOFException());
				}
				return observed(super.getConnection());
			}

		}, 1, 1 << 20);
		this.texts = this.owner.durable("texts", String.class);
		this.texts.update("key", (none) -> "");
		this.writes.set(0);
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void concurrentUpdatesShareAWriteAndReturnOnlyAfterItCommits() throws Exception {
		takeConnections();
		List<Update> updates = List.of(begin(append("a")), begin(append("b")), begin(Map.Entry::getValue),
				begin(GroupCommitTests::refuse), begin(append("c")));
		assertThat(this.texts.get("key")).isEmpty();
		assertThat(updates).noneMatch((update) -> update.answer().isDone());
		returnConnections();
		assertThat(updates).extracting(Update::outcome).containsExactly("a", "ab", "ab", "refused at ab", "abc");
		assertThat(this.writes).hasValue(2);
		assertThat(this.texts.scan()).containsExactly(Map.entry("key", "abc"));
	}

	@Test
	void failedWriteFailsEveryUpdateThatDependsOnIt() throws Exception {
		takeConnections();
		List<Update> updates = List.of(begin(append("a")), begin(Map.Entry::getValue), begin(append("b")),
				begin(GroupCommitTests::refuse));
		this.refuseWrites.set(true);
		returnConnections();
		assertThat(updates).extracting(Update::outcome).allMatch((outcome) -> outcome.contains("the disk is full"));
		this.refuseWrites.set(false);
		assertThat(this.texts.invoke("key", append("c"))).isEqualTo("c");
	}

	@Test
	void messagesOfAllUpdatesInAGroupCommitWithIt() {
		Inbox<String> mails = UndeliveredInbox.of(this.owner);
		Function<Map.Entry<String, String>, String> appendAndSend = (entry) -> {
			mails.send("key", "appended");
			return append("b").apply(entry);
		};
		takeConnections();
		List<Update> updates = List.of(begin(append("a")), begin(appendAndSend), begin(appendAndSend));
		returnConnections();
		assertThat(updates).extracting(Update::outcome).containsExactly("a", "ab", "abb");
		assertThat(mails.status("key").waiting()).isEqualTo(2);
	}

	@Test
	void laterOwnershipDoesNotBuildOnAnUncommittedGroup() {
		LosableShard later = new LosableShard("0", 3);
		this.owner.fence.raise(later, List::of);
		takeConnections();
		Update stale = begin(append("a"));
		this.owner.shard = later;
		Future<String> fresh = OtherThread.startWaiting(() -> this.texts.invoke("key", append("b")));
		returnConnections();
		assertThat(stale.outcome()).contains("not held");
		assertThat(fresh).succeedsWithin(OtherThread.TIMEOUT).isEqualTo("b");
	}

	@Test
	void transactionFailsInsteadOfWaitingForAGroupThatNeedsATimerItHasLocked() {
		Inbox<String> reminders = UndeliveredInbox.of(this.owner);
		Update last = this.owner.transactions.execute((status) -> {
			reminders.cancel("key");
			takeConnections();
			begin((entry) -> {
				reminders.schedule("key", "due", Instant.EPOCH);
				return "scheduled";
			});
			Update behindIt = begin(append("a"));
			assertThatExceptionOfType(CannotAcquireLockException.class)
				.isThrownBy(() -> this.texts.invoke("key", append("b")))
				.withMessageContaining("has changed a timer");
			return behindIt;
		});
		returnConnections();
		assertThat(last.outcome()).isEqualTo("a");
	}

	@Test
	void changeThatReadsItsOwnKeySeesTheEarlierChangesOfItsGroup() {
		takeConnections();
		begin(append("a"));
		Update reader = begin((entry) -> entry.setValue(this.texts.get("key") + "b"));
		returnConnections();
		assertThat(reader.outcome()).isEqualTo("a");
		assertThat(this.texts.get("key")).isEqualTo("ab");
	}

	@Test
	void closedDatabaseConnectionIsNotMistakenForADisconnectedHttpClient() {
		this.refuseWrites.set(true);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.texts.invoke("key", append("a")));
		// the value is now in doubt, so the next update begins a transaction
		this.closed.set(true);
		assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> this.texts.invoke("key", append("b")))
			.withRootCauseInstanceOf(EOFException.class)
			.matches((failure) -> !DisconnectedClientHelper.isClientDisconnectedException(failure));
	}

	@Test
	void interruptingTheLeaderDoesNotFailTheGroup() throws Exception {
		takeConnections();
		begin(append("a"));
		Update leader = begin(append("b"));
		Update follower = begin(append("c"));
		leader.thread().interrupt();
		returnConnections();
		assertThat(leader.outcome()).isEqualTo("ab, interrupted");
		assertThat(follower.outcome()).isEqualTo("abc");
	}

	@Test
	void callTimeoutOfTheLeaderDoesNotFailAWriteInProgress() {
		takeConnections();
		CompletableFuture<InterruptScope> call = new CompletableFuture<>();
		Update leader = start(() -> {
			call.complete(InterruptScope.open());
			return this.texts.invoke("key", append("a"));
		});
		OtherThread.waitUntil(() -> this.pool.getHikariPoolMXBean().getThreadsAwaitingConnection() == 1);
		call.join().interrupt();
		Update follower = begin(append("b"));
		returnConnections();
		assertThat(leader.outcome()).isEqualTo("a, interrupted");
		assertThat(follower.outcome()).isEqualTo("ab");
	}

	@Test
	void transactionWaitsForPendingGroupsAndSeesTheirResult() throws Exception {
		this.owner.transactions.executeWithoutResult((status) -> {
			takeConnections();
			Update first = begin(append("a"));
			Update second = begin(append("b"));
			Thread self = Thread.currentThread();
			Update helper = start(() -> {
				OtherThread.waitUntil(() -> Stream.of(self.getStackTrace())
					.anyMatch((frame) -> frame.getMethodName().equals("awaitGroups")));
				returnConnections();
				return "returned";
			});
			assertThat(this.texts.invoke("key", append("c"))).isEqualTo("abc");
			assertThat(List.of(first, second, helper)).extracting(Update::outcome)
				.containsExactly("a", "ab", "returned");
		});
	}

	@Test
	void onlyOneWaitingUpdateFallsBackToATransactionAfterAnApplicationTransaction() {
		AtomicInteger inTransactions = new AtomicInteger();
		CompletableFuture<Void> applicationEnded = new CompletableFuture<>();
		List<Update> updates = new ArrayList<>();
		this.owner.transactions.executeWithoutResult((status) -> {
			this.texts.invoke("key", append("a"));
			for (int i = 0; i < 10; i++) {
				updates.add(start(() -> this.texts.update("key", (old) -> {
					// The database frees the row before sm hears of the commit. Until
					// then, each further update rightly needs a transaction too.
					applicationEnded.join();
					inTransactions.addAndGet(TransactionSynchronizationManager.isActualTransactionActive() ? 1 : 0);
					return old + "b";
				})));
			}
			OtherThread.waitUntil(() -> updates.stream()
				.allMatch((update) -> update.thread().getState() == Thread.State.TIMED_WAITING)
					&& this.pool.getHikariPoolMXBean().getActiveConnections() > 1);
		});
		applicationEnded.complete(null);
		assertThat(updates).extracting(Update::outcome).doesNotHaveDuplicates().contains("abbbbbbbbbb");
		assertThat(inTransactions).hasValue(1);
	}

	@Test
	void changeThatSetsNothingSendsNoStatement() {
		assertThat(this.texts.<String>invoke("key", Map.Entry::getKey)).isEqualTo("key");
		assertThat(this.texts.<String>invoke("absent", Map.Entry::getValue)).isNull();
		assertThat(this.writes).hasValue(0);
	}

	@Test
	void changeThatSetsNothingKeepsItsKeyLockedInATransaction() {
		Update other = this.owner.transactions.execute((status) -> {
			this.texts.invoke("key", Map.Entry::getValue);
			Update waiting = start(() -> this.texts.invoke("key", append("b")));
			OtherThread.waitUntil(() -> this.pool.getHikariPoolMXBean().getActiveConnections() == 2);
			this.texts.invoke("key", append("a"));
			return waiting;
		});
		assertThat(other.outcome()).isEqualTo("ab");
	}

	private static Function<Map.Entry<String, String>, String> append(String text) {
		return (entry) -> {
			entry.setValue(entry.getValue() + text);
			return entry.getValue();
		};
	}

	private static String refuse(Map.Entry<String, String> entry) {
		throw new IllegalStateException("refused at " + entry.getValue());
	}

	/**
	 * Starts an update on a thread of its own, and returns when that waits for a write.
	 */
	private Update begin(Function<Map.Entry<String, String>, String> change) {
		AtomicBoolean changed = new AtomicBoolean();
		Update update = start(() -> this.texts.invoke("key", (entry) -> {
			changed.set(true);
			return change.apply(entry);
		}));
		OtherThread.waitUntil(() -> update.answer().isDone()
				|| (changed.get() && update.thread().getState() == Thread.State.TIMED_WAITING));
		assertThat(update.answer()).isNotDone();
		return update;
	}

	private static Update start(Supplier<String> work) {
		FutureTask<String> answer = new FutureTask<>(() -> {
			try {
				return work.get() + (Thread.interrupted() ? ", interrupted" : "");
			}
			catch (RuntimeException ex) {
				return NestedExceptionUtils.getMostSpecificCause(ex).getMessage();
			}
		});
		Thread thread = new Thread(answer);
		thread.start();
		return new Update(thread, answer);
	}

	private void takeConnections() {
		while (this.pool.getHikariPoolMXBean().getActiveConnections() < 3) {
			this.taken.add(ThrowingSupplier.of(this.pool::getConnection).get());
		}
	}

	private void returnConnections() {
		this.taken.forEach(ThrowingConsumer.of(Connection::close));
	}

	private Connection observed(Connection target) {
		ProxyFactory proxy = new ProxyFactory(Connection.class, (MethodInterceptor) (call) -> {
			if (call.getMethod().getName().equals("prepareStatement")
					&& !call.getArguments()[0].toString().startsWith("select")) {
				this.writes.incrementAndGet();
				if (this.refuseWrites.get()) {
					throw new SQLException("the disk is full", "53100");
				}
			}
			return call.proceed();
		});
		proxy.setTarget(target);
		return (Connection) proxy.getProxy();
	}

	private record Update(Thread thread, Future<String> answer) {

		/** Waits for the answer of the change, or for the message of its exception. */
		String outcome() {
			return assertThat(this.answer).succeedsWithin(OtherThread.TIMEOUT).actual();
		}

	}

}
