package dev.sm.internal.ownership.participant;

import dev.sm.internal.ownership.state.ServiceAction.Call;

/** Call of a shard's handler that is in progress. */
final class RunningCall {

	final long id;

	final Call call;

	final long deadline;

	boolean interrupted;

	RunningCall(long id, Call call, long deadline) {
		this.id = id;
		this.call = call;
		this.deadline = deadline;
	}

}
