package dev.sm.internal.ownership.participant;

import java.time.Duration;
import java.util.Locale;
import java.util.Objects;

import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.ownership.BackgroundWork.Permit;
import dev.sm.internal.ownership.BusyTime.Sample;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.StatusDocument.Stage;
import dev.sm.internal.ownership.view.ActionQueue;
import dev.sm.internal.ownership.view.NextDeadline;
import dev.sm.internal.ownership.view.ServiceAction;
import dev.sm.internal.ownership.view.ServiceAction.Call;
import dev.sm.internal.ownership.view.ServiceEvent;
import dev.sm.manager.DropTimeoutPolicy;
import org.jspecify.annotations.Nullable;

/**
 * The life cycle of one shard on one participant. It compares the shard's entry in the
 * assignment document (none, prepare, own at an epoch, or drop) with what the handler has
 * done so far, and requests the next handler call. At most one call runs at a time.
 * <p>
 * The handler gets one drop for each epoch at which it was called to add the shard,
 * however often the add was retried. If the add keeps failing or hangs, the shard is
 * quarantined: it is no longer held, and waits for the controller to take it away. A
 * planned drop of a busy shard waits until the shard's work has ended, and the handler's
 * timeout does not apply to that wait.
 */
final class LocalShard {

	/** How often an add is tried before the shard is quarantined. */
	private static final int MAX_ADD_ATTEMPTS = 4;

	private static final Duration FIRST_RETRY_DELAY = Duration.ofMillis(250);

	private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(10);

	private final String id;

	private final LocalShards localShards;

	private final ActionQueue out;

	/** How long a call may take before it is interrupted, in nanoseconds. */
	private final long timeout;

	/** The shard's entry in the assignment document, or {@code null} if it has none. */
	private @Nullable Item desired;

	/** The current ownership, from the first add until the drop has returned. */
	private @Nullable OwnedShard shard;

	private @Nullable RunningCall running;

	/**
	 * Whether the handler was called to prepare it, and may have something to discard.
	 */
	private boolean prepared;

	private AddState add = AddState.NOT_CALLED;

	private DropState drop = DropState.NOT_ASKED;

	private int failures;

	/** The adds that failed because a database was unavailable. */
	private int blockedAdds;

	private long retryAt;

	/** Since when an add has been waiting for an earlier call to return. */
	private @Nullable Long addWaitingSince;

	private SmoothedLoad load;

	private Sample busy = Sample.IDLE;

	/**
	 * The source of the work that delays the drop, as last seen; empty if there is none.
	 */
	private String waitsFor = "";

	/** The last {@link #waitsFor} that the log has named. */
	private String loggedWaitsFor = "";

	LocalShard(String id, LocalShards localShards, ActionQueue out) {
		this.id = id;
		this.localShards = localShards;
		this.out = out;
		this.timeout = localShards.settings().handlerTimeout().toNanos();
		this.load = new SmoothedLoad(localShards.settings().loads());
	}

	/**
	 * Updates the desired state, and returns whether it has changed. If the entry no
	 * longer grants the current epoch, the shard becomes invalid at once, before the
	 * handler is told: another participant may own it already.
	 * @param item the entry in the assignment document, or {@code null} if there is none
	 */
	boolean setDesired(@Nullable Item item) {
		boolean changed = !Objects.equals(this.desired, item);
		this.desired = item;
		if (this.shard != null && (item == null || !item.owns() || item.epoch() != this.shard.epoch())) {
			release();
		}
		return changed;
	}

	/** Requests the next handler call, or checks the timeouts of the running one. */
	void advance(long now) {
		if (this.running != null) {
			checkTimeouts(this.running, now);
		}
		else if (this.shard != null) {
			advance(this.shard, now);
		}
		else if (this.desired != null && isDesired(Mark.OWN)) {
			beginOwnership(this.desired.epoch(), now);
		}
		else if (isDesired(Mark.PREPARE) && !this.prepared) {
			invoke(Call.PREPARE, this.localShards.newShard(this.id, 0), now);
		}
		else if (this.desired == null && this.prepared) {
			invoke(Call.DISCARD, this.localShards.newShard(this.id, 0), now);
		}
	}

	private void advance(OwnedShard current, long now) {
		if (!shouldKeep(current) && !isDeferred()) {
			invoke(Call.DROP, current, now);
		}
		else if (this.add == AddState.TRYING && now - this.retryAt >= 0) {
			invoke(Call.ADD, current, now);
		}
	}

	private void beginOwnership(long epoch, long now) {
		if (this.localShards.wasDroppedAt(this.id, epoch)) {
			// The shard was dropped when its entry vanished, and now the same entry is
			// back. An epoch must not be used for two ownerships, so the quarantine makes
			// the controller assign the shard anew.
			this.localShards.quarantine(this.id, "its assignment is readable again", now);
			return;
		}
		this.shard = this.localShards.own(this.id, epoch);
		this.failures = 0;
		this.blockedAdds = 0;
		this.add = AddState.TRYING;
		invoke(Call.ADD, this.shard, now);
	}

	private boolean isDesired(Mark mark) {
		return this.desired != null && this.desired.mark() == mark;
	}

	/**
	 * Whether an ownership is still assigned here, and has not begun to end. This
	 * includes one that was given up, which is dropped only when the controller takes it
	 * away.
	 */
	private boolean shouldKeep(OwnedShard current) {
		return this.desired != null && isDesired(Mark.OWN) && this.desired.epoch() == current.epoch()
				&& (current.owned() || isGivenUp()) && this.drop == DropState.NOT_ASKED;
	}

	/** Whether a drop is planned, so that there is time to wait for the shard's work. */
	private boolean mayDeferDrop() {
		return this.shard != null && this.shard.owned() && isAdded() && this.localShards.waitsForBusyShards();
	}

	/** Whether the shard stays held only because its work has not ended. */
	boolean isDeferred() {
		return this.drop == DropState.DEFERRED && mayDeferDrop();
	}

	/** Processes the response that the shard is busy, and was not dropped. */
	void deferred() {
		this.running = null;
		this.addWaitingSince = null;
		// A late response must not undo the timeout, after which the shard may have been
		// reported as dropped.
		if (this.drop != DropState.TIMED_OUT) {
			this.drop = DropState.DEFERRED;
		}
		updateWaitsFor();
	}

	/**
	 * Looks which work delays the drop, and logs that once if it is long.
	 * @return whether the status has changed
	 */
	boolean updateWaitsFor() {
		Permit oldest = (this.shard != null && isDeferred()) ? this.shard.backgroundWork().oldest() : null;
		String before = this.waitsFor;
		this.waitsFor = (oldest != null) ? oldest.source() : "";
		if (oldest != null && oldest.isLong() && !this.waitsFor.equals(this.loggedWaitsFor)) {
			this.loggedWaitsFor = this.waitsFor;
			this.out.notice("the move of shard '" + this.id + "' waits for " + this.waitsFor
					+ ". Its calls and its shorter work go on here");
		}
		return !this.waitsFor.equals(before);
	}

	void quiesced(long epoch) {
		if (this.drop == DropState.DEFERRED && this.shard != null && this.shard.epoch() == epoch) {
			this.drop = DropState.QUIESCED;
		}
	}

	private void endOwnership() {
		if (this.shard != null) {
			this.shard.release();
			this.localShards.dropped(this.shard);
			if (!isDesired(Mark.DROP)) {
				this.localShards.markDropped(this.id, this.shard.epoch());
			}
		}
		this.shard = null;
		this.add = AddState.NOT_CALLED;
		this.drop = DropState.NOT_ASKED;
		this.prepared = false;
		this.addWaitingSince = null;
		this.load = new SmoothedLoad(this.localShards.settings().loads());
		this.busy = Sample.IDLE;
		this.waitsFor = "";
		this.loggedWaitsFor = "";
	}

	private void invoke(Call call, OwnedShard shard, long now) {
		boolean deferrable = call == Call.DROP && this.drop == DropState.NOT_ASKED && mayDeferDrop();
		this.running = new RunningCall(this.localShards.invoke(this, call, shard, deferrable), call,
				now + this.timeout);
	}

	/** Processes the end of a handler call. */
	void done(ServiceEvent.InvocationDone result, long now) {
		String error = result.error();
		RunningCall done = this.running;
		if (done == null) {
			return;
		}
		this.running = null;
		this.addWaitingSince = null;
		if (done.call != Call.ADD) {
			this.localShards.reportUrgently();
		}
		switch (done.call) {
			case PREPARE, DISCARD -> this.prepared = done.call == Call.PREPARE;
			case ADD -> addDone((error == null && done.interrupted) ? "it did not return in time" : error,
					result.blocked(), now);
			case DROP -> endOwnership();
		}
		if (error != null && done.call != Call.ADD) {
			this.out.warn("the handler failed to " + done.call.name().toLowerCase(Locale.ROOT) + " shard '" + this.id
					+ "': " + error);
		}
	}

	private void addDone(@Nullable String error, boolean blocked, long now) {
		if (error == null) {
			this.add = isGivenUp() ? AddState.GIVEN_UP : AddState.ADDED;
			this.failures = 0;
			this.blockedAdds = 0;
			this.localShards.addSucceeded(this.id);
			if (this.shard != null) {
				this.shard.markAdded();
			}
			return;
		}
		if (this.shard == null || !shouldKeep(this.shard)) {
			return;
		}
		if (blocked) {
			// An unavailable database is not the handler's fault. Retry without a limit,
			// because a quarantine could last much longer than the outage.
			this.blockedAdds++;
			if (this.blockedAdds == 1) {
				this.out.warn("shard '" + this.id + "' cannot be added yet. Retrying: " + error);
			}
			this.retryAt = now + retryDelay(this.blockedAdds);
			return;
		}
		this.failures++;
		if (this.failures >= MAX_ADD_ATTEMPTS) {
			// The quarantine's reason is stored and shown on all instances, so it gets
			// only the exception's type. The message stays in this log.
			this.out.warn("the handler failed to add shard '" + this.id + "': " + error);
			quarantine("adding failed " + this.failures + " times: " + error.split(":", 2)[0], now);
			return;
		}
		this.retryAt = now + retryDelay(this.failures);
		this.out.warn("the handler failed to add shard '" + this.id + "'. Retrying: " + error);
	}

	private static long retryDelay(int failures) {
		return ExponentialBackoff.delay(FIRST_RETRY_DELAY.toNanos(), MAX_RETRY_DELAY.toNanos(), failures - 1);
	}

	/**
	 * Gives the shard up because its fence has a higher epoch. Returns false if the
	 * ownership at the given epoch has ended, or is ending anyway.
	 */
	boolean fencedOff(long epoch) {
		if (this.shard == null || this.shard.epoch() != epoch || !this.shard.owned() || !shouldKeep(this.shard)) {
			return false;
		}
		giveUp();
		return true;
	}

	private void quarantine(String reason, long now) {
		if (!isGivenUp()) {
			giveUp();
			this.localShards.quarantine(this.id, reason, now);
		}
	}

	private void giveUp() {
		this.add = AddState.GIVEN_UP;
		release();
	}

	private void release() {
		if (this.shard != null) {
			this.shard.release();
		}
	}

	/**
	 * Interrupts a call after one timeout. For a drop, the {@link DropTimeoutPolicy}
	 * applies at once. Any other call gets a second timeout to react, and is then
	 * abandoned. If an add has waited a whole timeout for an earlier call, the shard is
	 * quarantined, so that another participant can take it.
	 */
	private void checkTimeouts(RunningCall invocation, long now) {
		if (!invocation.interrupted && now - invocation.deadline >= 0) {
			invocation.interrupted = true;
			this.out.add(new ServiceAction.Interrupt(invocation.id));
			this.out.warn("the handler timed out in call " + invocation.call + " of shard '" + this.id
					+ "' and was interrupted");
			if (invocation.call == Call.DROP) {
				dropTimedOut();
			}
		}
		if (invocation.call != Call.DROP && now - invocation.deadline - this.timeout >= 0) {
			abandonCall(invocation, now);
		}
		if (isDesired(Mark.OWN) && blocksAdd(invocation)) {
			if (this.addWaitingSince == null) {
				this.addWaitingSince = now;
			}
			if (now - this.addWaitingSince - this.timeout >= 0) {
				this.localShards.quarantine(this.id, "an earlier call of its handler has not returned", now);
			}
		}
	}

	/** Whether the running call is anything but the add at the desired epoch. */
	private boolean blocksAdd(RunningCall invocation) {
		return invocation.call != Call.ADD || this.shard == null || this.desired == null
				|| this.shard.epoch() != this.desired.epoch();
	}

	/**
	 * Stops a call that ignores its interrupt from holding up other participants. The
	 * call still counts as running, so no second one starts for this shard.
	 */
	private void abandonCall(RunningCall invocation, long now) {
		if (invocation.call == Call.PREPARE || invocation.call == Call.DISCARD) {
			this.prepared = invocation.call == Call.PREPARE;
			this.localShards.reportUrgently();
		}
		else if (this.shard != null && !shouldKeep(this.shard)) {
			dropTimedOut();
		}
		else {
			quarantine("its handler has not returned from add", now);
		}
	}

	private void dropTimedOut() {
		if (this.drop == DropState.TIMED_OUT) {
			return;
		}
		switch (this.localShards.settings().onDropTimeout()) {
			case FENCE -> {
				this.drop = DropState.TIMED_OUT;
				this.localShards.reportUrgently();
				// The shard now goes to its next owner. The handler is still running, and
				// must no longer see it as held.
				release();
				this.out.warn("shard '" + this.id + "' is handed over, although its handler has not returned");
			}
			case EXIT -> {
				this.drop = DropState.TIMED_OUT;
				this.out
					.add(new ServiceAction.Exit("the handler of shard '" + this.id + "' has not returned from drop"));
			}
			case WAIT -> {
				// The shard stays held until the handler returns.
			}
		}
	}

	/**
	 * The entry of this shard in the status document.
	 * @return the entry, or {@code null} if the shard is not held and no handler acts on
	 * it
	 */
	StatusDocument.@Nullable Held status() {
		OwnedShard current = this.shard;
		boolean leaving = current != null && !shouldKeep(current);
		if (current == null || (this.drop == DropState.TIMED_OUT
				&& this.localShards.settings().onDropTimeout() == DropTimeoutPolicy.FENCE)) {
			return (this.desired != null && isDesired(Mark.OWN))
					? new StatusDocument.Held(Stage.ADDING, this.desired.epoch(), Double.NaN, Sample.IDLE, "") : null;
		}
		// A shard is reported even while it is being dropped. As soon as it is missing
		// from the status, it goes to its next owner.
		return new StatusDocument.Held(stage(leaving), current.epoch(), this.load.load(), this.busy, this.waitsFor);
	}

	private Stage stage(boolean leaving) {
		if (leaving) {
			return isDeferred() ? Stage.BUSY : Stage.DROPPING;
		}
		if (isGivenUp()) {
			return Stage.FAILED;
		}
		return isAdded() ? Stage.HELD : Stage.ADDING;
	}

	/** Whether the shard is prepared, and waits to be owned. */
	boolean isPrepared() {
		boolean discarding = this.running != null && this.running.call == Call.DISCARD;
		return this.prepared && this.shard == null && !discarding && isDesired(Mark.PREPARE);
	}

	String id() {
		return this.id;
	}

	/** Whether the shard needs no more calls and can be forgotten. */
	boolean isIdle() {
		return this.shard == null && this.running == null && this.desired == null && !this.prepared;
	}

	/** Whether there is nothing to do until the next event. */
	boolean isSettled() {
		if (this.running != null) {
			return false;
		}
		if (this.shard != null) {
			boolean addEnded = isAdded() || isGivenUp();
			return isDeferred() || (shouldKeep(this.shard) && addEnded);
		}
		return !isDesired(Mark.OWN)
				&& (isDesired(Mark.PREPARE) ? this.prepared : this.desired != null || !this.prepared);
	}

	/** Whether there is nothing to do until a handler call returns or times out. */
	boolean isCalling() {
		return this.running != null;
	}

	/** Whether the shard was released, and waits for the controller to take it away. */
	boolean isGivenUp() {
		return this.add == AddState.GIVEN_UP;
	}

	@Nullable OwnedShard shard() {
		return this.shard;
	}

	boolean isAdded() {
		return this.add == AddState.ADDED;
	}

	/** Processes a measurement, and returns whether the load may have changed. */
	boolean recordLoad(double measured, long now) {
		return this.load.measured(measured, now);
	}

	/** Takes a sample of the busy time, and returns whether the status has changed. */
	boolean sampleBusyTime() {
		Sample before = this.busy;
		this.busy = (this.shard != null && Double.isNaN(this.load.load())) ? this.shard.busyTime().sample()
				: Sample.IDLE;
		return !this.busy.equals(before);
	}

	void wake(NextDeadline wakeUp) {
		if (this.running != null) {
			long deadline = this.running.deadline;
			wakeUp.at(this.running.interrupted ? deadline + this.timeout : deadline);
			if (this.addWaitingSince != null) {
				wakeUp.at(this.addWaitingSince + this.timeout);
			}
		}
		else if (this.add == AddState.TRYING) {
			wakeUp.at(this.retryAt);
		}
	}

	/** How far the handler is with adding the shard at its present epoch. */
	private enum AddState {

		/** The shard is not owned. */
		NOT_CALLED,

		/** The handler is adding it, or tries again after a delay. */
		TRYING,

		ADDED,

		/**
		 * It was released, because adding failed or its fence is ahead, and waits to be
		 * taken away.
		 */
		GIVEN_UP

	}

	/** How far the drop of the shard at its present epoch is. */
	private enum DropState {

		/** A planned drop first asks whether the shard is busy. */
		NOT_ASKED,

		/** It is busy, and stays until its work has ended. */
		DEFERRED,

		/** Its work has ended, so it is dropped without asking again. */
		QUIESCED,

		/** The handler has not returned in time, and sm no longer waits for it. */
		TIMED_OUT

	}

	/** Call of the handler that is in progress. */
	private static final class RunningCall {

		private final long id;

		private final Call call;

		private final long deadline;

		private boolean interrupted;

		private RunningCall(long id, Call call, long deadline) {
			this.id = id;
			this.call = call;
			this.deadline = deadline;
		}

	}

}
