package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchListener;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.HistoryWatch;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the requests of one member to the leader, and advances the time for sessions
 * while this member is the leader. Thread-safe, and never blocks its callers except on
 * close.
 */
final class RaftRequestExecutor {

	private static final Logger logger = LoggerFactory.getLogger(RaftRequestExecutor.class);

	private static final Duration TICK_INTERVAL = Duration.ofMillis(40);

	private static final int THREADS = 64;

	private final RaftCoordinationStore.Settings settings;

	private final MemberAddress self;

	private final LocalReplica replica = new LocalReplica();

	private final ScheduledExecutorService timer;

	private final ExecutorService senders;

	private final ExecutorService deliveries;

	private final RaftGroupManager group;

	private final Set<RaftCall> calls = ConcurrentHashMap.newKeySet();

	private final long client = UUID.randomUUID().getMostSignificantBits();

	private final AtomicLong numbers = new AtomicLong();

	private final ConcurrentSkipListSet<Long> outstanding = new ConcurrentSkipListSet<>();

	private final ReadBarrier barrier = new ReadBarrier(() -> write("read", new RaftCommand.Tick()));

	private volatile boolean ticking;

	private final AtomicBoolean closed = new AtomicBoolean();

	private RaftRequestExecutor(RaftCoordinationStore.Settings settings) {
		this.settings = settings;
		this.self = settings.member();
		this.timer = Threads.scheduler(threadName("timer"));
		this.senders = pool("sender");
		this.deliveries = pool("watch");
		this.group = new RaftGroupManager(settings, this.replica, threadName("group"));
	}

	static RaftRequestExecutor open(RaftCoordinationStore.Settings settings) {
		RaftRequestExecutor executor = new RaftRequestExecutor(settings);
		try {
			executor.group.start();
			executor.timer.scheduleWithFixedDelay(executor::tick, TICK_INTERVAL.toMillis(), TICK_INTERVAL.toMillis(),
					TimeUnit.MILLISECONDS);
			return executor;
		}
		catch (RuntimeException | Error ex) {
			executor.close();
			throw ex;
		}
	}

	private String threadName(String what) {
		return "sm-raft-" + what + "-" + this.settings.member().port();
	}

	private ExecutorService pool(String what) {
		return Threads.boundedPool(Threads.named(threadName(what)), THREADS, Duration.ofSeconds(10));
	}

	private void tick() {
		try {
			RaftServer.Division division = this.group.division();
			DivisionInfo info = (division != null) ? division.getInfo() : null;
			if (info == null || this.ticking || !info.isLeader() || !info.isLeaderReady()) {
				return;
			}
			long term = info.getCurrentTerm();
			long nowNanos = System.nanoTime();
			if (this.replica.read((state) -> state.isDue(term, nowNanos))) {
				this.ticking = true;
				submit(this.self.peer().getId(), Codec.encode(new RaftCommand.Tick()),
						nowNanos + requestTimeout().toNanos())
					.whenComplete((reply, failure) -> this.ticking = false);
			}
		}
		catch (RuntimeException ex) {
			// an exception would end the ticks for good
			logger.error("Could not expire sessions", ex);
		}
	}

	CompletableFuture<CommandResult> commit(Transaction transaction) {
		long number;
		RaftCommand command;
		synchronized (this.outstanding) {
			number = this.numbers.incrementAndGet();
			this.outstanding.add(number);
			command = new RaftCommand.Commit(this.client, number, this.outstanding.first(), transaction);
		}
		CompletableFuture<CommandResult> outcome = write("commit", command);
		outcome.whenComplete((result, failure) -> this.outstanding.remove(number));
		return outcome;
	}

	CompletableFuture<CommandResult> write(String name, RaftCommand command) {
		if (this.closed.get()) {
			return CompletableFuture.failedFuture(closedException());
		}
		RaftCall call = new RaftCall(this, name, Codec.encode(command));
		this.calls.add(call);
		CompletableFuture<CommandResult> outcome = call.start();
		outcome.whenComplete((result, failure) -> this.calls.remove(call));
		if (this.closed.get()) {
			call.abandon();
		}
		return outcome;
	}

	/**
	 * Reads the state once this replica has everything that the group had committed at
	 * the time of the call.
	 */
	<T extends @Nullable Object> CompletableFuture<T> read(Function<RaftState, T> reader) {
		CompletableFuture<T> result = new CompletableFuture<>();
		this.barrier.pass().whenComplete((index, failure) -> {
			if (failure != null) {
				result.completeExceptionally(failure);
			}
			else {
				readAt(index, reader, result);
			}
		});
		// scheduled after the timeout of the barrier's entry, which has more details
		boolean waits = result.isDone() || later(requestTimeout(),
				() -> result.completeExceptionally(new CoordinationException(this + " did not respond to 'read' within "
						+ requestTimeout() + ": " + this.barrier.unavailableReason())));
		if (!waits) {
			result.completeExceptionally(closedException());
		}
		return result;
	}

	private <T extends @Nullable Object> void readAt(long index, Function<RaftState, T> reader,
			CompletableFuture<T> result) {
		CompletableFuture<Void> reached = this.replica.whenApplied(index);
		reached.thenRun(() -> {
			Supplier<T> value = this.replica.readAt(index, reader);
			if (value != null) {
				result.complete(value.get());
			}
			else {
				readAt(index, reader, result);
			}
		});
		result.whenComplete((value, failure) -> reached.cancel(false));
	}

	/**
	 * Sends a request once.
	 * @param deadlineNanos the time after which it is no longer sent
	 */
	CompletableFuture<RaftClientReply> submit(RaftPeerId target, byte[] message, long deadlineNanos) {
		Message content = Message.valueOf(ByteString.copyFrom(message));
		try {
			if (target.toString().equals(this.self.id())) {
				return this.group.submit(target, content);
			}
			CompletableFuture<RaftClientReply> reply = new CompletableFuture<>();
			this.senders.execute(() -> {
				try {
					if (deadlineNanos - System.nanoTime() > 0) {
						reply.complete(this.group.send(target, content));
					}
				}
				catch (IOException | RuntimeException ex) {
					reply.completeExceptionally(ex);
				}
			});
			return reply;
		}
		catch (IOException | RuntimeException ex) {
			return CompletableFuture.failedFuture(ex);
		}
	}

	@Nullable RaftPeerId leader() {
		RaftServer.Division division = this.group.division();
		return (division != null) ? division.getInfo().getLeaderId() : null;
	}

	HistoryWatch watch(String prefix, long afterRevision, WatchListener listener) {
		HistoryWatch watch = new HistoryWatch(this.replica, this.deliveries, prefix, afterRevision, listener);
		// Add the watch before the check, so that a concurrent close cannot miss it.
		this.replica.add(watch);
		if (this.closed.get()) {
			watch.close();
			return watch;
		}
		watch.signal();
		if (watch.position() > this.replica.read(RaftState::revision)) {
			check(watch);
		}
		return watch;
	}

	/**
	 * Checks the start revision of a watch: this replica may lag, or the store never had
	 * the revision.
	 */
	private void check(HistoryWatch watch) {
		read(RaftState::revision).whenComplete((revision, failure) -> {
			if (failure == null) {
				if (revision < watch.position()) {
					watch.lose();
				}
			}
			else if (!watch.isClosed()) {
				later(requestTimeout(), () -> check(watch));
			}
		});
	}

	boolean later(Duration delay, Runnable task) {
		try {
			this.timer.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
			return true;
		}
		catch (RejectedExecutionException ex) {
			return false;
		}
	}

	Duration requestTimeout() {
		return this.settings.requestTimeout();
	}

	LocalReplica replica() {
		return this.replica;
	}

	RaftGroupManager group() {
		return this.group;
	}

	MemberAddress self() {
		return this.self;
	}

	CoordinationException closedException() {
		return new CoordinationException(this + " is closed");
	}

	void close() {
		if (this.closed.getAndSet(true)) {
			return;
		}
		this.timer.shutdownNow();
		this.replica.closeWatches();
		this.senders.shutdownNow();
		this.group.close();
		this.deliveries.shutdown();
		this.calls.forEach(RaftCall::abandon);
	}

	@Override
	public String toString() {
		return "raft member " + this.self;
	}

}
