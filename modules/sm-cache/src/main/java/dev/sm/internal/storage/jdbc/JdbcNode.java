package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.storage.Closing;
import dev.sm.internal.storage.NodeErrors;
import dev.sm.internal.storage.Reconnector;
import dev.sm.internal.storage.ResponseThread;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import org.jspecify.annotations.Nullable;

/**
 * The client of one database node. JDBC blocks, so commands run on a pool of worker
 * threads, each of which borrows a connection. A command first waits for earlier commands
 * with the same keys, and for a writer lease. It is retried after a conflict, and after a
 * lost connection if that is safe. A command that times out in the queue is not started.
 * Thread-safe.
 */
final class JdbcNode implements NodeStorage {

	private static final int MAX_ATTEMPTS = 50;

	private static final Duration IDLE_THREAD_TIMEOUT = Duration.ofSeconds(30);

	private final String node;

	private final JdbcConnections connections;

	private final JdbcCommands commands;

	private final JdbcErrors errors;

	private final Duration timeout;

	private final ExecutorService workers;

	private final ScheduledExecutorService timer;

	private final Set<JdbcCall<?>> pending = ConcurrentHashMap.newKeySet();

	private final KeyOrder order = new KeyOrder();

	private final Reconnector<byte[]> leases;

	private volatile boolean closed;

	JdbcNode(NodeConfig config, JdbcConnections connections, boolean createTables, int threads) {
		this.node = config.id();
		this.connections = connections;
		this.commands = new JdbcCommands(this.node);
		this.errors = new JdbcErrors(config);
		this.timeout = config.timeout();
		this.workers = Threads.boundedPool((task) -> new Worker(task, "sm-jdbc-" + config.id()), threads,
				IDLE_THREAD_TIMEOUT);
		this.timer = Threads.scheduler("sm-jdbc-timer-" + this.node);
		WriterLeaseIssuer issuer = new WriterLeaseIssuer(connections, this.errors, config.guard(), createTables);
		this.leases = new Reconnector<>(this.node, issuer, this.timer, config.reconnectWait());
	}

	/** Schedules sweeps at a fixed interval, with a random initial delay. */
	void scheduleSweeps(ExpiredRowSweeper sweeper, Duration interval) {
		long millis = Math.max(1, interval.toMillis());
		this.timer.scheduleWithFixedDelay(() -> sweeper.run(this.leases.current()),
				ThreadLocalRandom.current().nextLong(millis), millis, TimeUnit.MILLISECONDS);
	}

	@Override
	public <R> CompletionStage<R> execute(NodeCommand<R> command) {
		CompletableFuture<R> result = new CompletableFuture<>();
		start(command).whenComplete((value, error) -> {
			if (error != null) {
				result.completeExceptionally(this.errors.translate(error));
			}
			else {
				result.complete(value);
			}
		});
		return result;
	}

	/**
	 * Starts a command; the future completes at the latest when the command times out.
	 */
	private <R> JdbcCall<R> start(NodeCommand<R> command) {
		JdbcCall<R> call = new JdbcCall<>(command);
		if (this.closed) {
			call.completeExceptionally(NodeErrors.closed(this.node));
			return call;
		}
		Collection<CompletableFuture<?>> earlier = (command instanceof MigrationCommand.Drain)
				? List.copyOf(this.pending) : this.order.append(call);
		this.pending.add(call);
		call.orTimeout(this.timeout.toMillis(), TimeUnit.MILLISECONDS)
			.whenComplete((result, error) -> this.pending.remove(call));
		// close() may have run since the first check, and missed this call.
		if (this.closed) {
			call.completeExceptionally(NodeErrors.closed(this.node));
		}
		CompletableFuture<?> turn = Futures.all(earlier);
		// A call that has to wait continues on a worker. Otherwise a long chain of calls
		// that fail immediately would overflow the stack.
		turn.whenCompleteAsync((done, error) -> submitWithLease(call), turn.isDone() ? Runnable::run : this.workers);
		return call;
	}

	private void submitWithLease(JdbcCall<?> call) {
		byte[] lease = this.leases.current();
		if (lease != null) {
			submit(call, lease);
			return;
		}
		this.leases.getOrConnect().whenComplete((issued, error) -> {
			if (error != null) {
				call.completeExceptionally(error);
			}
			else {
				submit(call, issued);
			}
		});
	}

	private void submit(JdbcCall<?> call, byte[] lease) {
		try {
			this.workers.execute(() -> run(call, lease));
		}
		catch (RejectedExecutionException ex) {
			call.completeExceptionally(NodeErrors.closed(this.node));
		}
	}

	private void run(JdbcCall<?> call, byte[] lease) {
		if (call.isDone()) {
			return;
		}
		try {
			Object result = attempt(call, lease);
			if (result != null) {
				call.succeed(result);
				return;
			}
			// The lease was revoked and nothing was done, so retry with a new one.
			this.leases.onConnectionLost(lease);
		}
		catch (SQLException ex) {
			this.connections.replaceAllIfBroken(ex);
			boolean lost = JdbcErrors.isConnectionFailure(ex);
			if (lost) {
				this.leases.onConnectionLost(lease);
			}
			boolean retry = (lost || SqlErrors.isReadOnlyOnServer(ex)) ? call.tryResend()
					: JdbcErrors.isConflict(ex) && call.countConflict() < MAX_ATTEMPTS;
			if (!retry) {
				call.completeExceptionally(ex);
				return;
			}
		}
		catch (Throwable ex) {
			call.completeExceptionally(ex);
			return;
		}
		submitWithLease(call);
	}

	private @Nullable Object attempt(JdbcCall<?> call, byte[] lease) throws SQLException {
		try (Connection connection = this.connections.borrow()) {
			JdbcSession session = this.connections.session(connection);
			try {
				return this.commands.execute(session, lease, call);
			}
			catch (Throwable ex) {
				if (session.committing()) {
					call.markInDoubt();
				}
				rollBack(session);
				throw ex;
			}
		}
	}

	/** Rolls back without hiding the original failure. */
	private static void rollBack(JdbcSession session) {
		try {
			session.rollback();
		}
		catch (SQLException ex) {
			// the connection is lost, and with it the transaction
		}
	}

	@Override
	public void close() {
		this.closed = true;
		this.leases.close();
		this.timer.shutdownNow();
		this.workers.shutdown();
		this.pending.forEach((call) -> call.completeExceptionally(NodeErrors.closed(this.node)));
		Closing.run(this.node, this.connections::close);
		this.workers.shutdownNow();
	}

	@Override
	public String toString() {
		return "JdbcNode[" + this.node + "]";
	}

	/**
	 * A thread that executes commands. It also runs the callbacks of their futures, so it
	 * must not wait for another response.
	 */
	private static final class Worker extends Thread implements ResponseThread {

		private Worker(Runnable task, String name) {
			super(task, name);
			setDaemon(true);
		}

	}

}
