package dev.sm.internal.ownership.document;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Codec between arbitrary names, such as keys of table rows, and shard ids. A valid shard
 * id stays unchanged. In other names, every invalid character becomes {@code =XX}, a byte
 * of its UTF-8 in hexadecimal: {@code "a/b"} becomes {@code "a=2Fb"}.
 */
public final class EncodedId {

	private static final HexFormat HEX = HexFormat.of().withUpperCase();

	private static final Pattern OTHERS = Pattern.compile("[^\\p{L}\\p{N}._\\-:@+]");

	private static final Pattern ENCODED = Pattern.compile("(?:=[0-9A-F]{2})+");

	private EncodedId() {
	}

	/**
	 * Encodes a name.
	 * @return a valid shard id, if it is not too long
	 */
	public static String encode(String name) {
		if (isPlain(name) || !OTHERS.matcher(name.replace("=", "")).find()) {
			return name;
		}
		return OTHERS.matcher(name)
			.replaceAll(
					(match) -> "=" + HEX.withDelimiter("=").formatHex(match.group().getBytes(StandardCharsets.UTF_8)));
	}

	/** Decodes the id of a shard. */
	public static String decode(String id) {
		if (id.indexOf('=') < 0) {
			return id;
		}
		String name = ENCODED.matcher(id).replaceAll((match) -> Matcher.quoteReplacement(bytes(match.group())));
		return encode(name).equals(id) ? name : id;
	}

	/**
	 * Decodes the id of a shard.
	 * @param shard the shard with the id in the coordination store
	 * @return the same shard, with the decoded id
	 */
	public static Shard decode(Shard shard) {
		String name = decode(shard.id());
		return name.equals(shard.id()) ? shard : new NamedShard(name, shard);
	}

	private static boolean isPlain(String name) {
		return name.chars().allMatch((ch) -> ch < 128 && Character.isLetterOrDigit(ch) || ch == '-' || ch == '_');
	}

	private static String bytes(String encoded) {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		for (int at = 1; at < encoded.length(); at += 3) {
			bytes.write(HexFormat.fromHexDigits(encoded, at, at + 2));
		}
		return bytes.toString(StandardCharsets.UTF_8);
	}

	/** Shard with a decoded id. */
	private record NamedShard(String id, Shard shard) implements Shard {

		@Override
		public String service() {
			return this.shard.service();
		}

		@Override
		public @Nullable String task() {
			return this.shard.task();
		}

		@Override
		public long epoch() {
			return this.shard.epoch();
		}

		@Override
		public boolean held() {
			return this.shard.held();
		}

		@Override
		public String toString() {
			return this.shard.toString();
		}

	}

}
