package dev.sm.system.launcher;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Waiting.
 */
public final class Waits {

	private Waits() {
	}

	/** Waits for a condition; it is an error if it does not become true. */
	public static void until(String what, Duration atMost, BooleanSupplier condition) {
		if (!isTrue(atMost, condition)) {
			throw new IllegalStateException("waited " + atMost.toSeconds() + " s in vain until " + what);
		}
	}

	/** Waits for a condition, and tells whether it became true. */
	public static boolean isTrue(Duration atMost, BooleanSupplier condition) {
		return isTrue(atMost, Duration.ofMillis(10), condition);
	}

	/**
	 * Waits for a condition that is costly to check, and tells whether it became true.
	 */
	public static boolean isTrue(Duration atMost, Duration interval, BooleanSupplier condition) {
		long end = System.nanoTime() + atMost.toNanos();
		while (!condition.getAsBoolean()) {
			if (System.nanoTime() - end > 0) {
				return false;
			}
			sleep(interval.toMillis());
		}
		return true;
	}

	/** Waits for some time. */
	public static void sleep(long millis) {
		try {
			Thread.sleep(millis);
		}
		catch (InterruptedException ex) {
			throw new IllegalStateException(ex);
		}
	}

}
