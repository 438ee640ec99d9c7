package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

import dev.sm.coordination.Keys;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.schema.Sha256;

/**
 * The names of a pool in the coordination store and on its nodes. A pool is identified by
 * its name and its key prefix, so applications with different prefixes have different
 * pools. On nodes and in the names of connections, the name is percent-encoded, because
 * colons separate the parts there.
 *
 * @param root the key prefix of the pool's documents
 * @param encoded the encoded name of the pool
 */
public record PoolNames(String root, String encoded) {

	/** Returns the names of a pool without a key prefix. */
	public static PoolNames of(String prefix, String pool) {
		return new PoolNames(Keys.child(Keys.child(prefix, "pools"), pool), encode(pool));
	}

	public static PoolNames of(String prefix, PoolSettings pool) {
		return of(prefix, pool.name(), pool.placement().keyPrefix());
	}

	public static PoolNames of(String prefix, String pool, String keyPrefix) {
		return new PoolNames(of(prefix, pool + suffix(keyPrefix)).root(), encode(pool) + suffix(keyPrefix));
	}

	/** Returns the {@linkplain #encoded() encoded name} of a pool. */
	public static String onNodes(PoolSettings pool) {
		return encode(pool.name()) + suffix(pool.placement().keyPrefix());
	}

	/**
	 * Returns the part of the name that stands for the key prefix. It is a digest,
	 * because a prefix can be longer than the store allows for a key.
	 */
	private static String suffix(String keyPrefix) {
		return keyPrefix.isEmpty() ? "" : "@" + digest(keyPrefix);
	}

	/** Returns 16 hexadecimal digits that stand for a text. */
	public static String digest(String text) {
		return Sha256.prefix(text, 8);
	}

	/** Returns the key of the name of the application that created the pool. */
	public String application() {
		return Keys.child(this.root, "application");
	}

	/**
	 * Returns the key prefix under which the instances of a service describe the pool.
	 */
	public String instances(String service) {
		return Keys.child(instances(), service);
	}

	/** Returns the key prefix of the descriptions from all services. */
	public String instances() {
		return Keys.child(this.root, "instances");
	}

	/** Returns the key of the migration's phase. */
	public String phase() {
		return Keys.child(this.root, "phase");
	}

	/** Returns the key of the placement, which describes how the pool places keys. */
	public String placement() {
		return Keys.child(this.root, "placement");
	}

	/** Returns the key of the progress of copying. */
	public String progress() {
		return Keys.child(this.root, "progress");
	}

	/** Returns the key of the elected instance that executes migrations. */
	public String controller() {
		return Keys.child(this.root, "controller");
	}

	/** Returns the key prefix under which participants confirm phases. */
	public String participants() {
		return Keys.child(this.root, "participants");
	}

	/**
	 * Returns the key prefix under which instances say why a migration cannot advance.
	 */
	public String problems() {
		return Keys.child(this.root, "problems");
	}

	/** Returns the prefix of the names of all connections of the pool. */
	public String connections() {
		return "sm:" + this.encoded + ":";
	}

	public static String encode(String text) {
		StringBuilder encoded = new StringBuilder();
		for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
			char ch = (char) (b & 0xff);
			if (ch < 0x80 && (Character.isLetterOrDigit(ch) || ch == '.' || ch == '_' || ch == '-')) {
				encoded.append(ch);
			}
			else {
				encoded.append('%').append(HexFormat.of().toHexDigits(b));
			}
		}
		return encoded.toString();
	}

}
