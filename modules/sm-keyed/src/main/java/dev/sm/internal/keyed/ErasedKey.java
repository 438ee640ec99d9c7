package dev.sm.internal.keyed;

import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;

/**
 * Keeps code that still has the data of an erased key from storing it again. That code is
 * a listener which was running at the time, or the {@code close()} of a live object.
 * Thread-safe.
 */
public final class ErasedKey {

	private static final ThreadLocal<@Nullable BooleanSupplier> IS_ERASED = new ThreadLocal<>();

	private ErasedKey() {
	}

	/** Runs work for a key, whose writes are rejected from the moment it is erased. */
	public static void guard(BooleanSupplier isErased, Runnable work) {
		BooleanSupplier outer = IS_ERASED.get();
		IS_ERASED.set(isErased);
		try {
			work.run();
		}
		finally {
			IS_ERASED.set(outer);
		}
	}

	/** Throws if this thread is working for a key that has been erased. */
	public static void rejectWrite() {
		BooleanSupplier isErased = IS_ERASED.get();
		if (isErased != null && isErased.getAsBoolean()) {
			throw new IllegalStateException(
					"Nothing was written, because the key of this listener or live object has been erased");
		}
	}

}
