package dev.sm.internal.ownership;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The shard that the current thread runs for: in a keyed method, in a run of a job, or in
 * a handler's callback.
 */
public final class CurrentShard {

	private static final ThreadLocal<Scope> CURRENT = ThreadLocal.withInitial(() -> new Scope(null, null, false));

	private CurrentShard() {
	}

	/** Returns the shard, which may have been lost meanwhile, or {@code null}. */
	public static @Nullable Shard get() {
		return CURRENT.get().shard();
	}

	/** Returns the key of the innermost keyed method, or {@code null} outside of any. */
	public static @Nullable Key key() {
		return CURRENT.get().key();
	}

	/** Whether the thread is in a run of a job. */
	public static boolean isInJob() {
		return CURRENT.get().inJob();
	}

	/** Runs an action for a shard, and returns its result. */
	public static <T, E extends Throwable> @Nullable T runFor(Shard shard, Action<T, E> action) throws E {
		return run(new Scope(shard, null, false), action);
	}

	/** Runs a keyed method, and returns its result. */
	public static <T, E extends Throwable> @Nullable T runCall(Shard shard, String key, Action<T, E> action) throws E {
		return run(new Scope(shard, new Key(shard.service(), key), isInJob()), action);
	}

	/** Like {@link #runCall}, and counts the time as the shard's load. */
	public static <T, E extends Throwable> @Nullable T runTimed(Shard shard, String key, Action<T, E> action) throws E {
		BusyTime busy = ManagedShard.of(shard).busyTime();
		long beganAtNanos = busy.begin();
		try {
			return runCall(shard, key, action);
		}
		finally {
			busy.end(beganAtNanos);
		}
	}

	/** Runs a job, and returns its result. */
	public static <T, E extends Throwable> @Nullable T runJob(Shard shard, Action<T, E> action) throws E {
		return run(new Scope(shard, null, true), action);
	}

	private static <T, E extends Throwable> @Nullable T run(Scope scope, Action<T, E> action) throws E {
		Scope outer = CURRENT.get();
		CURRENT.set(scope);
		try {
			return action.run();
		}
		finally {
			CURRENT.set(outer);
		}
	}

	/** The key of a keyed call, together with its service. */
	public record Key(String service, String text) {
	}

	private record Scope(@Nullable Shard shard, @Nullable Key key, boolean inJob) {
	}

	/** Work for a shard. */
	@FunctionalInterface
	public interface Action<T, E extends Throwable> {

		@Nullable T run() throws E;

	}

}
