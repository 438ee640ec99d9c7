package dev.sm.internal.coordination.session;

import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Secrets that are valid at one time. Each is valid for one interval before it signs, and
 * for one after. So instances understand each other while a replacement reaches them.
 *
 * @param since when the current secret took over, in milliseconds since 1970
 */
record SecretRing(long since, String previous, String current, String next) {

	private static final int SECRETS = 3;

	/** Returns the ring that follows another, or a new one. */
	static SecretRing after(@Nullable SecretRing known, long now, Supplier<String> random) {
		return (known != null) ? new SecretRing(Math.max(now, known.since + 1), known.current, known.next, random.get())
				: new SecretRing(now, random.get(), random.get(), random.get());
	}

	/** Returns {@code null} if a text is no ring. */
	static @Nullable SecretRing parse(String text) {
		if (!text.matches("\\d{1,18}( \\S{20,}){3}")) {
			return null;
		}
		String[] fields = text.split(" ", -1);
		return new SecretRing(Long.parseLong(fields[0]), fields[1], fields[2], fields[3]);
	}

	String text() {
		return String.join(" ", Long.toString(this.since), this.previous, this.current, this.next);
	}

	/** Returns the secrets, the one to sign with first. */
	List<String> valid() {
		return List.of(this.current, this.previous, this.next);
	}

	/**
	 * Whether this ring is from a backup, or from before a long stop of all instances.
	 * @param known the ring that this instance uses
	 */
	boolean isOutdated(@Nullable SecretRing known, long now, Duration interval) {
		return (known != null) ? this.since < known.since : now - this.since > SECRETS * interval.toMillis();
	}

	/**
	 * Returns the time until the replacement: one interval at most, whatever the clocks.
	 */
	Duration left(long now, Duration interval) {
		return Duration.ofMillis(Math.max(0, interval.toMillis() - Math.max(0, now - this.since)));
	}

	@Override
	public String toString() {
		return "secrets since " + this.since;
	}

}
