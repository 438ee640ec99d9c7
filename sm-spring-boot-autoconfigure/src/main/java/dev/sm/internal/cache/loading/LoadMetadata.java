package dev.sm.internal.cache.loading;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.zip.CRC32C;

import org.jspecify.annotations.Nullable;

/**
 * Metadata of a loaded value, stored next to it on its node. It identifies the value by a
 * checksum, so that it does not apply to a value that any client has written since. It
 * contains no time of day, because clocks of instances may differ: the remaining TTL on
 * the node is what counts.
 *
 * @param took the duration of the load in milliseconds
 * @param stale the last part of the value's time on the node in which it is stale, in
 * milliseconds
 * @param load the id of the load, which distinguishes two loads of one value; without
 * spaces
 */
public record LoadMetadata(String sum, long took, long stale, String load) {

	static LoadMetadata of(byte[] value, long tookNanos, Duration stale, String load) {
		return new LoadMetadata(sum(value), Math.max(1, tookNanos / 1_000_000), stale.toMillis(), load);
	}

	private static String sum(byte[] value) {
		CRC32C sum = new CRC32C();
		sum.update(value, 0, value.length);
		return Long.toHexString(sum.getValue()) + "." + value.length;
	}

	/** Parses metadata; returns {@code null} if it is absent or invalid. */
	static public @Nullable LoadMetadata parse(byte @Nullable [] bytes) {
		String[] parts = (bytes != null) ? new String(bytes, StandardCharsets.US_ASCII).split(" ", -1) : new String[0];
		try {
			return (parts.length == 4)
					? new LoadMetadata(parts[0], Long.parseLong(parts[1]), Long.parseLong(parts[2]), parts[3]) : null;
		}
		catch (NumberFormatException ex) {
			return null;
		}
	}

	byte[] format() {
		return (this.sum + " " + this.took + " " + this.stale + " " + this.load).getBytes(StandardCharsets.US_ASCII);
	}

	/**
	 * Whether to reload a value: always after its TTL, and earlier at random.
	 * @param remaining the remaining time on the node in milliseconds; negative if it
	 * does not expire
	 * @param eagerness how early to reload; 0 for not before the TTL has passed
	 * @param random a uniform random number, above 0 and at most 1
	 */
	public boolean due(byte[] value, long remaining, double eagerness, double random) {
		if (remaining < 0 || !this.sum.equals(sum(value))) {
			return false;
		}
		long left = remaining - this.stale;
		return left <= 0 || (eagerness > 0 && this.took * eagerness * -Math.log(random) >= left);
	}

}
