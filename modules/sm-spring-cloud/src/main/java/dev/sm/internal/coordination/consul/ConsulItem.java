package dev.sm.internal.coordination.consul;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.UnaryOperator;
import java.util.zip.DeflaterInputStream;
import java.util.zip.InflaterInputStream;

import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Key as Consul has it. Its flags say how to read the value, and are otherwise random,
 * because Consul ignores a write that changes nothing.
 *
 * @param key the key, with the leading slash that Consul does not have
 * @param value the value in Base64
 * @param index the index of its last change
 * @param createIndex the index of its first write
 */
record ConsulItem(String key, String value, long flags, long index, long createIndex) {

	/** The first line of the value is the id of a session. */
	private static final long BOUND = 1;

	private static final long COMPRESSED = 2;

	/** Smaller values stay as operators can read and edit them. */
	private static final int MIN_COMPRESSED_BYTES = 1024;

	/** Creates an item to be written. */
	static ConsulItem of(String key, String value, @Nullable String session, boolean mayCompress) {
		byte[] bytes = ((session != null) ? session + "\n" + value : value).getBytes(StandardCharsets.UTF_8);
		boolean compress = mayCompress && bytes.length >= MIN_COMPRESSED_BYTES;
		// tools that edit a value read the flags as a double, which has 53 bits
		long flags = ThreadLocalRandom.current().nextLong(1L << 50) << 2;
		if (session != null) {
			flags |= BOUND;
		}
		if (compress) {
			flags |= COMPRESSED;
		}
		byte[] stored = compress ? convert(bytes, DeflaterInputStream::new) : bytes;
		return new ConsulItem(key, Base64.getEncoder().encodeToString(stored), flags, 0, 0);
	}

	static ConsulItem of(JsonNode json) {
		return new ConsulItem("/" + json.required("Key").asString(), json.path("Value").asString(""),
				json.path("Flags").asLong(0), json.required("ModifyIndex").asLong(),
				json.required("CreateIndex").asLong());
	}

	boolean isBound() {
		return (this.flags & BOUND) != 0;
	}

	Entry entry() {
		byte[] bytes = Base64.getDecoder().decode(this.value);
		if ((this.flags & COMPRESSED) != 0) {
			bytes = convert(bytes, InflaterInputStream::new);
		}
		String text = new String(bytes, StandardCharsets.UTF_8);
		int end = text.indexOf('\n');
		if (!isBound() || end < 0) {
			return new Entry(this.key, text, this.index, null);
		}
		return new Entry(this.key, text.substring(end + 1), this.index, text.substring(0, end));
	}

	private static byte[] convert(byte[] bytes, UnaryOperator<InputStream> codec) {
		try (InputStream stream = codec.apply(new ByteArrayInputStream(bytes))) {
			return stream.readNBytes(2 * Keys.MAX_VALUE_BYTES);
		}
		catch (IOException ex) {
			// not written by sm; the reader of the key reports it
			return bytes;
		}
	}

}
