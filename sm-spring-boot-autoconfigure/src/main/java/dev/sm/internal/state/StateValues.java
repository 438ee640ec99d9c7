package dev.sm.internal.state;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;

import dev.sm.cache.CacheCodec;
import org.jspecify.annotations.Nullable;

/**
 * Converter between the values of handlers and the bytes of a state. Bytes and text stay
 * unchanged; other values use the codec.
 *
 * @param codec supplies the codec when a value needs it
 */
public record StateValues(Supplier<CacheCodec> codec) {

	public void write(Object value, OutputStream target) throws IOException {
		target.write((value instanceof byte[] bytes) ? bytes : (value instanceof String text)
				? text.getBytes(StandardCharsets.UTF_8) : this.codec.get().encode(value));
	}

	public @Nullable Object read(@Nullable InputStream source, Type type) throws IOException {
		if (source == null) {
			return null;
		}
		if (type == InputStream.class) {
			return new BufferedInputStream(source);
		}
		byte[] bytes = source.readAllBytes();
		return (type == byte[].class) ? bytes : (type == String.class) ? new String(bytes, StandardCharsets.UTF_8)
				: this.codec.get().decode(bytes, type);
	}

}
