package dev.sm.storage;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Keys that sm stores on a node for internal use, next to those of the application. An
 * application cannot use them, and its scans do not return them. There are two kinds:
 * <ul>
 * <li><em>Metadata</em>: the records, fences, marks and staged copies that a node keeps,
 * and the keys of a coordination store on the same Redis. No {@link KeyCommand} may name
 * them.
 * <li><em>Leases</em> of loads. A pool reads and writes them with ordinary commands, so a
 * node treats them like values.
 * </ul>
 */
public final class ReservedKeys {

	/** The prefix of the node's own records. */
	public static final String NODE = "sm:node";

	/** The prefix of the highest epoch seen of a scope, followed by the scope. */
	public static final String FENCE = "sm:fence:";

	/** The prefix of the mark of a key that has moved, followed by the key. */
	public static final String MOVED = "sm:moved:";

	/** The prefix of a staged copy, followed by its token. */
	public static final String STAGE = "sm:stage:";

	/** The prefix of the lease of a load, followed by the key. */
	public static final String LEASE = "sm:lease:";

	/** What follows the prefix of a coordination store, which any application chooses. */
	private static final String STORE = ":{coordination}:";

	private static final byte[] STORE_TAG = bytes(STORE);

	private static final Set<String> STORE_NAMES = Set.of("head", "values", "bound", "sessions", "index", "changed",
			"removed");

	private static final int MAX_STORE_NAME = 8;

	private static final byte[] COMMON_PREFIX = bytes("sm:");

	private static final byte[] LEASE_PREFIX = bytes(LEASE);

	private static final List<byte[]> NODE_PREFIXES = List.of(bytes(NODE), bytes(FENCE), bytes(MOVED), bytes(STAGE));

	private ReservedKeys() {
	}

	/**
	 * Returns whether a key is reserved.
	 * @param key the key
	 * @return whether it is metadata or a lease
	 */
	public static boolean isReserved(byte[] key) {
		return isMetadata(key) || startsWith(key, LEASE_PREFIX);
	}

	/**
	 * Returns whether a {@linkplain NodeCommand.Scan scan} returns a key that it has
	 * found.
	 * @param key a key that starts with the prefix
	 * @param prefix the prefix of the scan
	 * @return whether the key is the application's, or a lease that the scan asks for
	 */
	public static boolean isVisible(byte[] key, byte[] prefix) {
		return !isReserved(key) || startsWith(prefix, LEASE_PREFIX);
	}

	/**
	 * Returns the application's key that a lease belongs to. A lease moves with its key,
	 * and commands may contain it.
	 * @param key a key
	 * @return the key without the prefix of leases; otherwise the key itself
	 */
	public static byte[] subject(byte[] key) {
		return startsWith(key, LEASE_PREFIX) ? Arrays.copyOfRange(key, LEASE_PREFIX.length, key.length) : key;
	}

	/**
	 * Rejects an application's key that is reserved.
	 * @param key the key
	 * @throws IllegalArgumentException if it is reserved
	 */
	public static void requireNotReserved(byte[] key) {
		if (isReserved(key)) {
			throw new IllegalArgumentException("a key must not start with " + NODE + ", " + FENCE + ", " + MOVED + ", "
					+ STAGE + " or " + LEASE + ", or be a coordination store's key (PREFIX" + STORE
					+ "NAME). These are reserved for internal use");
		}
	}

	/**
	 * Rejects a command's key that is metadata. A lease passes, because pools write it.
	 */
	static void requireNotMetadata(byte[] key) {
		if (isMetadata(key)) {
			requireNotReserved(key);
		}
	}

	private static boolean isMetadata(byte[] key) {
		return hasNodePrefix(key) || isCoordinationKey(key);
	}

	private static boolean hasNodePrefix(byte[] key) {
		if (!startsWith(key, COMMON_PREFIX)) {
			return false;
		}
		for (byte[] prefix : NODE_PREFIXES) {
			if (startsWith(key, prefix)) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Whether a key ends with {@link #STORE} and one of {@link #STORE_NAMES}. Every key
	 * of every command is checked, so only its last bytes are searched for the colon.
	 */
	private static boolean isCoordinationKey(byte[] key) {
		int earliest = Math.max(STORE_TAG.length, key.length - MAX_STORE_NAME);
		for (int nameStart = key.length; nameStart >= earliest; nameStart--) {
			if (key[nameStart - 1] == ':') {
				if (!Arrays.equals(key, nameStart - STORE_TAG.length, nameStart, STORE_TAG, 0, STORE_TAG.length)) {
					return false;
				}
				String name = new String(key, nameStart, key.length - nameStart, StandardCharsets.US_ASCII);
				return STORE_NAMES.contains(name);
			}
		}
		return false;
	}

	private static boolean startsWith(byte[] key, byte[] prefix) {
		return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
