package dev.sm.internal.coordination;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Leader election over one key of the store, as one instance sees it. It is passive: it
 * receives the session of this instance and the state of the key, and returns whether
 * this instance is the leader, and how to become it. It has no clock and is not
 * thread-safe.
 * <p>
 * The leader is the instance that created the key while it was absent, and whose session
 * the key is bound to. The key is never rewritten, so its revision stands for one
 * election: the <em>term</em>. A transaction that compares it fails as soon as another
 * instance may have been elected, however late it arrives. A key without a session was
 * written by a foreign client and would stay forever, so it counts as vacant and is
 * replaced.
 * <p>
 * How to use it:
 * <ol>
 * <li>{@link #begin} and {@link #end} follow the session; {@link #see} receives the key
 * from each watch and list.
 * <li>While {@link #isVacant()}, a candidate commits {@link #claim}, with compares of its
 * own if it has any. If the claim was applied, pass the entry that it wrote to
 * {@link #see}. If it was rejected or its outcome is unknown, read the key again.
 * <li>When {@link #term()} has changed to another one than 0, read all relevant data
 * again: a read is valid if it {@linkplain #isReadInTerm(long) was made in the term}.
 * Earlier data may lack late writes of an earlier term.
 * <li>Add the condition of {@link #compare} to every write of the leader.
 * </ol>
 */
public final class Election {

	private final String key;

	private @Nullable String session;

	private @Nullable Entry entry;

	private long term;

	/** Creates an election without a session. */
	public Election(String key) {
		this.key = Keys.check(key);
	}

	/** Starts a new session; a term with an earlier one has ended. */
	public void begin(String sessionId) {
		this.session = sessionId;
		this.term = 0;
	}

	/** Ends the session, and with it the term, if there was one. */
	public void end() {
		this.session = null;
		this.term = 0;
	}

	/**
	 * Processes the current state of the key.
	 * @param entry the key, or {@code null} if it is absent
	 * @return whether the term has changed: this instance was elected, or is no longer
	 * elected, or both
	 */
	public boolean see(@Nullable Entry entry) {
		this.entry = entry;
		long before = this.term;
		this.term = (entry != null && this.session != null && this.session.equals(entry.sessionId())) ? entry.revision()
				: 0;
		return this.term != before;
	}

	/** Whether the key is vacant, as far as is known, and this instance has a session. */
	public boolean isVacant() {
		return this.session != null && (this.entry == null || this.entry.sessionId() == null);
	}

	/**
	 * Starts the transaction that elects this instance if the key is unchanged.
	 * @param value the value of the key, for others to read
	 * @return the transaction, to which conditions can be added
	 * @throws IllegalStateException if the key is not {@linkplain #isVacant() vacant}
	 */
	public Transaction.Builder claim(String value) {
		if (!isVacant()) {
			throw new IllegalStateException(
					"key '" + this.key + "' must have no leader, and this instance must have a session");
		}
		return Transaction.builder()
			.ifUnchanged(this.key, (this.entry != null) ? this.entry.revision() : 0)
			.put(this.key, value, this.session);
	}

	/**
	 * The term of this instance.
	 * @return the revision of the key while this instance is elected, as far as it knows;
	 * otherwise 0
	 */
	public long term() {
		return this.term;
	}

	/** Whether this instance is elected, as far as it knows. */
	public boolean isElected() {
		return this.term != 0;
	}

	/**
	 * Whether data was read late enough to base decisions on it.
	 * @param revision the revision of the store at which it was read, linearizably
	 * @return whether this instance is elected and was so when the read was made
	 */
	public boolean isReadInTerm(long revision) {
		return isElected() && revision >= this.term;
	}

	/**
	 * Adds the condition that this instance is still elected in its present term.
	 * @throws IllegalStateException if it is not elected
	 */
	public Transaction.Builder compare(Transaction.Builder transaction) {
		Assert.state(isElected(), () -> "this instance must be the leader of the election for key '" + this.key + "'");
		return transaction.ifUnchanged(this.key, this.term);
	}

}
