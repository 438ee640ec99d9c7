package dev.sm.internal.cache.json;

import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.KeyDeserializers;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.StringNode;
import tools.jackson.databind.ser.Serializers;

/**
 * Jackson module that preserves the types of map keys. JSON only has strings as keys, so
 * any other key is written as the JSON of its value, after a marker.
 */
@SuppressWarnings("serial")
final class TypedKeys extends SimpleModule implements Serializers, KeyDeserializers {

	private static final String MARK = "@json:";

	/** Types whose text and declaration identify the value. */
	private static final Set<Class<?>> PLAIN = Set.of(String.class, Long.class, Integer.class, UUID.class);

	private final Function<Object, String> write;

	private final Function<String, Object> read;

	TypedKeys(Function<Object, String> write, Function<String, Object> read) {
		this.write = write;
		this.read = read;
	}

	@Override
	public void setupModule(SetupContext context) {
		context.addKeySerializers(this);
		context.addKeyDeserializers(this);
	}

	@Override
	public @Nullable ValueSerializer<?> findSerializer(SerializationConfig config, JavaType type,
			BeanDescription.Supplier description, com.fasterxml.jackson.annotation.JsonFormat.Value format) {
		return plain(type) ? null : new Writer();
	}

	@Override
	public @Nullable KeyDeserializer findKeyDeserializer(JavaType type, DeserializationConfig config,
			BeanDescription.Supplier description) {
		return plain(type) ? null : new Reader(type);
	}

	private static boolean plain(JavaType type) {
		return PLAIN.contains(type.getRawClass()) || type.isEnumType();
	}

	/** Serializer of keys, which marks all that are not strings. */
	private final class Writer extends ValueSerializer<Object> {

		@Override
		public void serialize(Object key, JsonGenerator json, SerializationContext context) {
			boolean text = key instanceof String string && !string.startsWith(MARK);
			json.writeName(text ? (String) key : MARK + TypedKeys.this.write.apply(key));
		}

	}

	/** Deserializer of marked and plain keys. */
	private final class Reader extends KeyDeserializer {

		private final JavaType type;

		private Reader(JavaType type) {
			this.type = type;
		}

		@Override
		public Object deserializeKey(String key, DeserializationContext context) {
			if (key.startsWith(MARK)) {
				return TypedKeys.this.read.apply(key.substring(MARK.length()));
			}
			return this.type.isJavaLangObject() ? key : context.readTreeAsValue(StringNode.valueOf(key), this.type);
		}

	}

}
