package dev.sm.internal.fence;

import org.jspecify.annotations.Nullable;

/**
 * One call of an inbox's listener. It tells {@link TransactionLimiter} to whose share
 * this thread's transactions count. Only that thread uses it.
 */
public final class ListenerScope {

	private static final ThreadLocal<@Nullable ListenerScope> CURRENT = new ThreadLocal<>();

	private final String inbox;

	private final boolean transactional;

	private @Nullable RuntimeException refusal;

	public ListenerScope(String inbox, boolean transactional) {
		this.inbox = inbox;
		this.transactional = transactional;
	}

	static @Nullable ListenerScope current() {
		return CURRENT.get();
	}

	/**
	 * Calls the listener. If it was refused a transaction, this throws even if the
	 * listener or its advice has swallowed that. Its message would otherwise be deleted
	 * unhandled.
	 */
	public void run(Runnable listener) {
		ListenerScope outer = CURRENT.get();
		CURRENT.set(this);
		try {
			listener.run();
		}
		finally {
			CURRENT.set(outer);
		}
		if (this.refusal != null) {
			throw this.refusal;
		}
	}

	String inbox() {
		return this.inbox;
	}

	boolean isTransactional() {
		return this.transactional;
	}

	void recordRefusal(RuntimeException refusal) {
		this.refusal = refusal;
	}

}
