package dev.sm.internal.coordination.raft;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Session;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchListener;

/**
 * Client of a member that several tests share. Closing it leaves that member running, and
 * sends later calls to one that is closed.
 */
final class MemberClient implements CoordinationStore {

	private final List<Watch> watches = new CopyOnWriteArrayList<>();

	private final CoordinationStore closedMember;

	private volatile CoordinationStore delegate;

	MemberClient(CoordinationStore member, CoordinationStore closedMember) {
		this.delegate = member;
		this.closedMember = closedMember;
	}

	@Override
	public CompletionStage<Void> endSession(String id) {
		return this.delegate.endSession(id);
	}

	@Override
	public CompletionStage<Session> openSession(Duration ttl) {
		return this.delegate.openSession(ttl);
	}

	@Override
	public CompletionStage<Entry> get(String key) {
		return this.delegate.get(key);
	}

	@Override
	public CompletionStage<Snapshot> list(String prefix) {
		return this.delegate.list(prefix);
	}

	@Override
	public CompletionStage<CommitResult> commit(Transaction transaction) {
		return this.delegate.commit(transaction);
	}

	@Override
	public Watch watch(String prefix, long afterRevision, WatchListener listener) {
		Watch watch = this.delegate.watch(prefix, afterRevision, listener);
		this.watches.add(watch);
		return watch;
	}

	@Override
	public void close() {
		this.watches.forEach(Watch::close);
		this.delegate = this.closedMember;
		this.delegate.close();
	}

}
