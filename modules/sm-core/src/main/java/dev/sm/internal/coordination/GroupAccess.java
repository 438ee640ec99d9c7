package dev.sm.internal.coordination;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;

import dev.sm.coordination.Session;
import dev.sm.coordination.Snapshot;
import org.jspecify.annotations.Nullable;

/**
 * Operations of the Raft group that the HTTP API needs in addition to those of every
 * coordination store. Implementations are thread-safe.
 */
public interface GroupAccess {

	/**
	 * Reads the local state of this member, which may be stale.
	 * @return the keys at or below the prefix
	 */
	Snapshot listStale(String prefix);

	/**
	 * Returns a session that was opened on any member of the group.
	 * @return the session, which may have ended
	 */
	Session session(String id, Duration ttl);

	/**
	 * Returns the time that remains until a session expires, unless it is renewed.
	 * @return the remaining time; {@code null} if the session has ended
	 */
	CompletionStage<@Nullable Duration> timeToLive(String id);

	/**
	 * Adds a member to the group.
	 * @return a stage that completes when the member has joined
	 */
	CompletionStage<Void> add(String member);

	/**
	 * Removes a member from the group.
	 * @return a stage that completes when the member has left
	 */
	CompletionStage<Void> remove(String id);

	String memberId();

	/**
	 * Returns the leader, as far as this member knows.
	 * @return its id, or {@code null}
	 */
	@Nullable String leader();

	/** Returns the members, as far as this one knows. */
	List<String> members();

}
