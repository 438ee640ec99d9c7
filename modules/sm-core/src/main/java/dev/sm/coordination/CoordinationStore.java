package dev.sm.coordination;

import java.time.Duration;
import java.util.concurrent.CompletionStage;

import org.jspecify.annotations.Nullable;

/**
 * The store through which instances agree on who owns what. Implement it only to support
 * another product. It has keys with values, and each change gets a number, its
 * <em>revision</em>. Reads and writes are linearizable: a read sees every write that has
 * completed before it began. A key can be bound to a {@link Session}, and then disappears
 * with it. A <em>watch</em> reports changes of keys.
 * <p>
 * Keys are paths such as {@code /sm/orders/participants/p1}; a <em>prefix</em> is a path
 * whose last segment is complete, so {@code /a/s1} covers {@code /a/s1/x} and never
 * {@code /a/s10}. Revisions are positive, grow with every change anywhere in the store,
 * and are never reused for another state of a key; 0 stands for "absent".
 * <p>
 * Every {@code CompletionStage} completes, at the latest after the implementation's own
 * request timeout, with a {@link CoordinationException} if there is no response. A failed
 * {@link #commit} leaves the outcome unknown: it may have been applied. An implementation
 * sends nothing once the timeout has passed; only a store that was itself stopped with
 * the request in hand may apply it later. So a transaction must compare the revisions
 * that it is based on, or use a session: then the store rejects a late one. Stages may
 * complete on any thread, which must not be blocked. Implementations are thread-safe.
 * <p>
 * After it is closed, all calls fail and watches end.
 * <p>
 * <b>Unstable:</b> any release may change this type, like all of
 * {@code dev.sm.coordination}.
 */
public interface CoordinationStore extends AutoCloseable {

	/**
	 * Opens a session, which shows that its holder is alive.
	 * @param ttl the TTL after each renewal, more than 0 and at most
	 * {@link Session#MAX_TTL}; the store may round it up, never down
	 * @return the session, with an id that no other session of this store ever has
	 */
	CompletionStage<Session> openSession(Duration ttl);

	/**
	 * Ends a session and removes the keys that are bound to it, immediately. Another
	 * instance may have opened it, and is not told. So end such a session only with proof
	 * that its process has ended, or its shards will have two owners.
	 * @param id the {@linkplain Session#id() id} of a session of this store
	 * @return completes when the store has responded; also if it had ended already
	 */
	CompletionStage<Void> endSession(String id);

	/**
	 * Reads one key, linearizably.
	 * @param key the key
	 * @return the entry, or {@code null} if the key is absent
	 */
	CompletionStage<@Nullable Entry> get(String key);

	/**
	 * Reads all keys below a prefix, linearizably and at one revision.
	 * @param prefix the prefix, without trailing slash
	 * @return the entries in the natural order of their keys, and the revision at which
	 * they were read
	 */
	CompletionStage<Snapshot> list(String prefix);

	/**
	 * Applies all operations of a transaction if all its compares hold, or nothing.
	 * @param transaction the transaction
	 * @return whether it was applied; completes exceptionally with
	 * {@link SessionLostException} if it binds a key to a session that has ended
	 */
	CompletionStage<CommitResult> commit(Transaction transaction);

	/**
	 * Watches the changes below a prefix, in order and without gaps. A store may skip a
	 * change if a later one of the same key follows. So the reported changes always lead
	 * to the current state, but may not contain every state in between.
	 * @param prefix the prefix, without trailing slash; the key that equals it is
	 * included
	 * @param afterRevision the revision of the caller's data, from a {@link Snapshot}; if
	 * the store no longer has the changes since then, or was restored or cleared, the
	 * watch reports a gap
	 * @param listener receives the changes, from one thread at a time
	 * @return the watch, to be closed
	 */
	Watch watch(String prefix, long afterRevision, WatchListener listener);

	/**
	 * Releases connections and threads. Sessions are left to expire. Returns within
	 * seconds even if the store is unavailable.
	 */
	@Override
	void close();

}
