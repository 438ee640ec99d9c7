package dev.sm.internal.coordination.raft;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;

/**
 * Adapter between Ratis and the replicated state. The leader adds its clock and term to
 * each command; everything else depends on the log alone.
 */
final class RaftStateMachine extends BaseStateMachine {

	/** The version at the start of a snapshot. */
	private static final int SNAPSHOT_VERSION = 2;

	private final SimpleStateMachineStorage storage = new SimpleStateMachineStorage();

	private final LocalReplica replica;

	private final LongSupplier clock;

	private final Consumer<Throwable> failures;

	RaftStateMachine(LocalReplica replica, LongSupplier clock, Consumer<Throwable> failures) {
		this.replica = replica;
		this.clock = clock;
		this.failures = failures;
	}

	@Override
	public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage raftStorage) throws IOException {
		getLifeCycle().startAndTransition(() -> {
			super.initialize(server, groupId, raftStorage);
			this.storage.init(raftStorage);
			load();
		}, IOException.class);
	}

	/** Prepares for a snapshot from the leader. */
	@Override
	public void pause() {
		if (getLifeCycleState() == LifeCycle.State.RUNNING) {
			getLifeCycle().transition(LifeCycle.State.PAUSING);
			getLifeCycle().transition(LifeCycle.State.PAUSED);
		}
	}

	@Override
	public void reinitialize() throws IOException {
		load();
		if (getLifeCycleState() == LifeCycle.State.PAUSED) {
			getLifeCycle().transition(LifeCycle.State.STARTING);
			getLifeCycle().transition(LifeCycle.State.RUNNING);
		}
	}

	private void load() throws IOException {
		SingleFileSnapshotInfo snapshot = this.storage.loadLatestSnapshot();
		if (snapshot == null) {
			this.replica.restore(new RaftState(), -1);
			return;
		}
		Path file = snapshot.getFile().getPath();
		MD5FileUtil.verifySavedMD5(file.toFile(), MD5FileUtil.computeMd5ForFile(file.toFile()));
		try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
			Decoder decoder = new Decoder(in);
			long version = decoder.number();
			if (version != SNAPSHOT_VERSION) {
				throw new IOException(
						"snapshot " + file + " must be of version " + SNAPSHOT_VERSION + " (was " + version + ")");
			}
			RaftState state = RaftState.read(decoder);
			decoder.end();
			setLastAppliedTermIndex(snapshot.getTermIndex());
			this.replica.restore(state, snapshot.getIndex());
		}
	}

	@Override
	public StateMachineStorage getStateMachineStorage() {
		return this.storage;
	}

	@Override
	public long takeSnapshot() throws IOException {
		TermIndex last = getLastAppliedTermIndex();
		if (last.getIndex() < 0) {
			return RaftLog.INVALID_LOG_INDEX;
		}
		File file = this.storage.getSnapshotFile(last.getTerm(), last.getIndex());
		Path temporary = file.toPath().resolveSibling(file.getName() + ".tmp");
		try (FileOutputStream out = new FileOutputStream(temporary.toFile());
				OutputStream buffered = new BufferedOutputStream(out, 1 << 16)) {
			Encoder encoder = new Encoder(buffered).number(SNAPSHOT_VERSION);
			// entries are applied by the thread that calls this: nothing changes
			// meanwhile
			this.replica.write(encoder);
			buffered.flush();
			out.getFD().sync();
		}
		catch (IOException ex) {
			Files.deleteIfExists(temporary);
			throw ex;
		}
		Files.move(temporary, file.toPath(), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
		MD5Hash digest = MD5FileUtil.computeAndSaveMd5ForFile(file);
		this.storage.updateLatestSnapshot(
				new SingleFileSnapshotInfo(new FileInfo(file.toPath(), digest), last.getTerm(), last.getIndex()));
		return last.getIndex();
	}

	@Override
	public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
		ByteString command = request.getMessage().getContent();
		// unreadable commands must not reach the log
		Codec.command(command.toByteArray());
		// in this order: a reading taken before this term began must not count for it
		long term = getServer().join().getDivision(getGroupId()).getInfo().getCurrentTerm();
		ByteBuffer stamp = ByteBuffer.allocate(2 * Long.BYTES)
			.putLong(0, term)
			.putLong(Long.BYTES, this.clock.getAsLong());
		return TransactionContext.newBuilder()
			.setStateMachine(this)
			.setClientRequest(request)
			.setLogData(ByteString.copyFrom(stamp).concat(command))
			.build();
	}

	@Override
	public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
		LogEntryProto entry = transaction.getLogEntry();
		ByteBuffer data = entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer();
		boolean ofThisTerm = data.getLong() == entry.getTerm();
		long readingNanos = data.getLong();
		Long stampNanos = ofThisTerm ? readingNanos : null;
		byte[] bytes = new byte[data.remaining()];
		data.get(bytes);
		RaftCommand command;
		try {
			command = Codec.command(bytes);
		}
		catch (IOException ex) {
			// without it, this replica would differ from the others
			throw new IllegalStateException("entry " + entry.getIndex() + " of the log cannot be read", ex);
		}
		CommandResult outcome = this.replica.apply(entry.getTerm(), entry.getIndex(), stampNanos, command,
				bytes.length);
		if (command instanceof RaftCommand.Tick) {
			outcome = CommandResult.of(true, entry.getIndex());
		}
		updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
		return CompletableFuture.completedFuture(Message.valueOf(ByteString.copyFrom(Codec.encode(outcome))));
	}

	/**
	 * Handles the removal of log entries. If an applied entry is removed, this replica
	 * has data that the group never committed. So it is rebuilt from the log before it
	 * serves further requests.
	 */
	@Override
	public CompletableFuture<Void> truncate(long index) {
		if (index <= getLastAppliedTermIndex().getIndex()) {
			this.replica.loseWatches();
			this.failures.accept(new IllegalStateException("log entry " + index
					+ " was removed after it was applied (last applied: " + getLastAppliedTermIndex() + ")"));
		}
		return CompletableFuture.completedFuture(null);
	}

	@Override
	public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
		this.failures.accept(cause);
	}

}
