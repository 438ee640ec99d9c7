package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;
import java.util.Base64;

import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;

/**
 * What a pool writes into the {@linkplain NodeRecord#placement() placement} of its record
 * on a node: three parts between slashes, the last two in Base64.
 *
 * @param fingerprint the node's encoded id, a colon, and a digest of the placement
 * @param keyPrefix the pool's key prefix, or {@code null} in the record of an earlier
 * release
 * @param phase the document of the phase, from which a store that has lost it is
 * restored; empty if there is none
 */
public record RecordContent(String fingerprint, @Nullable String keyPrefix, String phase) {

	public static RecordContent of(NodeRecord record) {
		String[] parts = record.placement().split("/", -1);
		try {
			return (parts.length == 3) ? new RecordContent(parts[0], decode(parts[1]), decode(parts[2]))
					: new RecordContent(parts[0], null, "");
		}
		catch (IllegalArgumentException ex) {
			return new RecordContent(parts[0], null, "");
		}
	}

	/** Returns the encoded id that the node had when the record was written. */
	public String node() {
		return this.fingerprint.split(":", -1)[0];
	}

	public String format() {
		return (this.keyPrefix != null) ? this.fingerprint + "/" + encode(this.keyPrefix) + "/" + encode(this.phase)
				: this.fingerprint;
	}

	private static String encode(String text) {
		return Base64.getUrlEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
	}

	private static String decode(String text) {
		return new String(Base64.getUrlDecoder().decode(text), StandardCharsets.UTF_8);
	}

}
