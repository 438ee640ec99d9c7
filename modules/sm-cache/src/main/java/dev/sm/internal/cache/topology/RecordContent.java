package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;
import java.util.Base64;

import dev.sm.storage.NodeRecord;

import org.springframework.util.Assert;

/**
 * What a pool writes into the {@linkplain NodeRecord#placement() placement} of its record
 * on a node: three parts between slashes, the last two in Base64.
 *
 * @param fingerprint the node's encoded id, a colon, and a digest of the placement
 * @param keyPrefix the pool's key prefix
 * @param phase the document of the phase, from which a store that has lost it is
 * restored; empty if there is none
 */
public record RecordContent(String fingerprint, String keyPrefix, String phase) {

	public static RecordContent of(NodeRecord record) {
		String[] parts = record.placement().split("/", -1);
		Assert.isTrue(parts.length == 3, () -> "a node's record must have three parts (was '" + record.format() + "')");
		return new RecordContent(parts[0], decode(parts[1]), decode(parts[2]));
	}

	/** Returns the encoded id that the node had when the record was written. */
	public String node() {
		return this.fingerprint.split(":", -1)[0];
	}

	public String format() {
		return this.fingerprint + "/" + encode(this.keyPrefix) + "/" + encode(this.phase);
	}

	private static String encode(String text) {
		return Base64.getUrlEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
	}

	private static String decode(String text) {
		return new String(Base64.getUrlDecoder().decode(text), StandardCharsets.UTF_8);
	}

}
