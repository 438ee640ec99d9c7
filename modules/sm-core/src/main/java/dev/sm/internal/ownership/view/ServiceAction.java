package dev.sm.internal.ownership.view;

import java.util.List;

import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.Application;
import dev.sm.shard.Shard;
import org.slf4j.event.Level;

/**
 * Something that the state machine of a service asks its driver to do. The machine does
 * no I/O and calls no handler itself. It learns the result from a {@link ServiceEvent}.
 */
public sealed interface ServiceAction {

	/** Kind of a call of a shard's handler. */
	enum Call {

		/** The shard will be owned soon. */
		PREPARE,

		/** The shard is owned. */
		ADD,

		/** The shard is no longer owned. */
		DROP,

		/** The shard was prepared, and will not be owned here. */
		DISCARD

	}

	/**
	 * Request to list all keys of a prefix. The response is {@link ServiceEvent.Listed}
	 * or {@link ServiceEvent.ListFailed}.
	 */
	record ListKeys(long requestId, String prefix) implements ServiceAction {

	}

	/**
	 * Request to commit a transaction. The response is {@link ServiceEvent.Committed} or,
	 * after any failure, {@link ServiceEvent.CommitFailed}.
	 */
	record Commit(long requestId, Transaction transaction) implements ServiceAction {

	}

	/**
	 * Request to watch a prefix. The response is {@link ServiceEvent.Watched} and
	 * {@link ServiceEvent.Gap}.
	 *
	 * @param watchId the id for the events of the watch
	 * @param afterRevision the revision that is known already
	 */
	record Watch(long watchId, String prefix, long afterRevision) implements ServiceAction {

	}

	record Unwatch(long watchId) implements ServiceAction {

	}

	/**
	 * Request to call the handler. The responses are
	 * {@link ServiceEvent.InvocationStarted}, and {@link ServiceEvent.InvocationDone}
	 * when it has returned, however late. Each shard has at most one call at a time.
	 *
	 * @param shard the shard that the handler receives
	 * @param deferrable whether this is a planned drop, for which the shard must quiesce
	 * first. If it is busy, the response is {@link ServiceEvent.DropDeferred}
	 * @param retry whether this is the add of a failing shard, which is likely to hang
	 */
	record Invoke(long invocationId, Call call, Shard shard, boolean deferrable,
			boolean retry) implements ServiceAction {

		@Override
		public String toString() {
			return this.call + " " + this.shard + " (invocation " + this.invocationId + ")";
		}

	}

	/** Request to interrupt the thread of a handler call that is still running. */
	record Interrupt(long invocationId) implements ServiceAction {

	}

	/**
	 * Request to measure the loads of shards. The response is
	 * {@link ServiceEvent.LoadsMeasured}, if there is one.
	 */
	record MeasureLoads(List<Shard> shards) implements ServiceAction {

		public MeasureLoads {
			shards = List.copyOf(shards);
		}

	}

	/**
	 * Request to publish a new snapshot to other threads, because the state has changed.
	 */
	record Publish() implements ServiceAction {

	}

	/**
	 * Request to log a message.
	 *
	 * @param message one line, without the names of service and participant
	 * @param level the log level: {@code WARN} if an operator should see it
	 */
	record Notify(String message, Level level) implements ServiceAction {
	}

	/**
	 * Notification that the store was read and, if it participates, this instance is
	 * registered.
	 */
	record Ready() implements ServiceAction {

	}

	/**
	 * Notification that another live instance has the same id, so that the start should
	 * fail.
	 */
	record Duplicate() implements ServiceAction {

	}

	/**
	 * Request to end the session immediately, because a drop has timed out and the
	 * settings require it.
	 */
	record Exit(String reason) implements ServiceAction {

	}

	/**
	 * Notification that the shutdown that {@link ServiceEvent.StopRequested} began has
	 * finished, so that the service no longer needs the session.
	 */
	record Stopped() implements ServiceAction {

	}

	/** Report that the service belongs to another application. */
	record Foreign(Application owner) implements ServiceAction {
	}

}
