package dev.sm.internal.json;

import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;

import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.json.ValueMapper;

/**
 * Codecs with the default mapper, and JSON in which single quotes stand for double ones.
 */
final class Codecs {

	static final ValueMapper MAPPER = new ValueMapper(ValueMapper.builder().build());

	private Codecs() {
	}

	static ValueCodec of(Type type, Usage usage) {
		return new ValueCodec(MAPPER, type, usage, "The test");
	}

	@SuppressWarnings("unchecked")
	static <T> T copy(T value, Usage usage) {
		return (T) of(value.getClass(), usage).copy(value).value();
	}

	static <T> T read(String json, Class<T> type, Usage usage) {
		return type.cast(of(type, usage).read(bytes(json)));
	}

	static byte[] bytes(String json) {
		return json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
	}

	static String text(byte[] json) {
		return new String(json, StandardCharsets.UTF_8).replace('"', '\'');
	}

}
