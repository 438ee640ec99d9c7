package dev.sm.internal.ownership.view;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.WatchEvent;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.Offer;
import org.jspecify.annotations.Nullable;

/**
 * An input of the state machine of a service: the response to a {@link ServiceAction}, a
 * change of the session, a request of the application, or a timer. Responses to store
 * requests and handler calls carry the id of their action.
 */
public sealed interface ServiceEvent {

	/** The instance has started, so the state machine may begin to read the store. */
	record Start() implements ServiceEvent {

	}

	/**
	 * This instance has opened a new session.
	 *
	 * @param wallClockEpochMillis the time of day, which keeps new epochs above old ones
	 * even if the store has lost its counter
	 */
	record SessionBegan(SessionValidity session, long wallClockEpochMillis) implements ServiceEvent {

	}

	/** A session of this instance has expired, or was closed. */
	record SessionEnded(String sessionId, String reason) implements ServiceEvent {

	}

	/** Response to {@link ServiceAction.ListKeys}. */
	record Listed(long requestId, Snapshot snapshot) implements ServiceEvent {

	}

	/** Failure of {@link ServiceAction.ListKeys}. */
	record ListFailed(long requestId, String reason) implements ServiceEvent {

	}

	/** Response to {@link ServiceAction.Commit}. */
	record Committed(long requestId, CommitResult result) implements ServiceEvent {

	}

	/** Failure of {@link ServiceAction.Commit}, whose outcome is unknown. */
	record CommitFailed(long requestId, String reason) implements ServiceEvent {

	}

	/**
	 * Keys below the prefix of a watch have changed.
	 *
	 * @param revision the revision up to which no change is missing
	 */
	record Watched(long watchId, List<WatchEvent> events, long revision) implements ServiceEvent {

	}

	/** A watch has ended, so later changes may be missing. */
	record Gap(long watchId, String reason) implements ServiceEvent {

	}

	/** The call that a {@link ServiceAction.Invoke} asked for has got a thread. */
	record InvocationStarted(long invocationId) implements ServiceEvent {
	}

	/**
	 * Response to {@link ServiceAction.Invoke}, even if the call was interrupted.
	 *
	 * @param error a description of the failure, or {@code null} if the call succeeded
	 */
	record InvocationDone(long invocationId, @Nullable String error) implements ServiceEvent {

		@Override
		public String toString() {
			return "invocation " + this.invocationId + " is done" + ((this.error != null) ? ": " + this.error : "");
		}

	}

	/**
	 * Response to a planned drop of a busy shard. The handler has not dropped it, and
	 * {@link Quiesced} follows.
	 */
	record DropDeferred(long invocationId) implements ServiceEvent {
	}

	/** The work that deferred the drop of a shard has ended. */
	record Quiesced(String shardId, long epoch) implements ServiceEvent {
	}

	/** The fence of a shard has a higher epoch than the one that is owned here. */
	record FencedOff(String shardId, long epoch) implements ServiceEvent {
	}

	/** The application has asked to restart a shard that its handler has added. */
	record RestartRequested(String shardId, long epoch) implements ServiceEvent {
	}

	/** Response to {@link ServiceAction.MeasureLoads}. */
	record LoadsMeasured(Map<String, Double> loads) implements ServiceEvent {

	}

	/**
	 * Request for a graceful shutdown, which hands off all shards and ends with
	 * {@link ServiceAction.Stopped}.
	 */
	record StopRequested(Duration budget) implements ServiceEvent {

	}

	/**
	 * Request to follow the whole service from now on, and not only the shards of this
	 * participant.
	 */
	record WatchAll() implements ServiceEvent {

	}

	/** This participant has a new offer: other shards, or a later startup stage. */
	record Offered(Offer offer) implements ServiceEvent {
	}

	/**
	 * The set of instances that this one cannot call has changed. It is published in the
	 * registration, which other participants see only if they {@linkplain WatchAll watch
	 * the whole service}.
	 */
	record PeersUnreachable(Set<String> sessions) implements ServiceEvent {
	}

	/** The {@code @ShardIds} method has thrown, or its result is in the store. */
	record RefreshEnded() implements ServiceEvent {
	}

	/** The time at which the state machine asked to be woken has come. */
	record Tick() implements ServiceEvent {

	}

}
