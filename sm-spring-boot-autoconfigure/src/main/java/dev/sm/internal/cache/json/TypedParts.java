package dev.sm.internal.cache.json;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import com.fasterxml.jackson.annotation.JsonFormat;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.type.WritableTypeId;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.Deserializers;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.Serializers;
import tools.jackson.databind.type.ReferenceType;

/**
 * Jackson module that writes some types as an array of their parts, each with its type.
 */
@SuppressWarnings("serial")
final class TypedParts extends SimpleModule {

	private final Map<Class<?>, Parts> types = Parts.all();

	private final Parts optional = Parts.optional();

	@Override
	public void setupModule(SetupContext context) {
		context.addSerializers(new Serializers() {

			@Override
			public @Nullable ValueSerializer<?> findSerializer(SerializationConfig config, JavaType type,
					BeanDescription.Supplier description, JsonFormat.Value format) {
				Parts parts = TypedParts.this.types.get(type.getRawClass());
				return (parts != null) ? new Writer(parts) : null;
			}

			@Override
			public @Nullable ValueSerializer<?> findReferenceSerializer(SerializationConfig config, ReferenceType type,
					BeanDescription.Supplier description, JsonFormat.Value format, TypeSerializer contentType,
					ValueSerializer<Object> content) {
				return isOptional(type) ? new Writer(TypedParts.this.optional) : null;
			}

		});
		context.addDeserializers(new Deserializers.Base() {

			@Override
			public @Nullable ValueDeserializer<?> findBeanDeserializer(JavaType type, DeserializationConfig config,
					BeanDescription.Supplier description) {
				Parts parts = TypedParts.this.types.get(type.getRawClass());
				return (parts != null) ? new Reader(parts) : null;
			}

			@Override
			public @Nullable ValueDeserializer<?> findReferenceDeserializer(ReferenceType type,
					DeserializationConfig config, BeanDescription.Supplier description, TypeDeserializer contentType,
					ValueDeserializer<?> content) {
				return isOptional(type) ? new Reader(TypedParts.this.optional) : null;
			}

			@Override
			public boolean hasDeserializerFor(DeserializationConfig config, Class<?> type) {
				return TypedParts.this.types.containsKey(type);
			}

		});
	}

	/** An optional with a declared content type has a sufficient format in Jackson. */
	private boolean isOptional(ReferenceType type) {
		return type.hasRawClass(this.optional.type()) && type.getContentType().isJavaLangObject();
	}

	/** Serializer that writes the parts of a value. */
	private static final class Writer extends ValueSerializer<Object> {

		private final Parts parts;

		private Writer(Parts parts) {
			this.parts = parts;
		}

		@Override
		public void serialize(Object value, JsonGenerator json, SerializationContext context) {
			TypeSerializer types = context.findTypeSerializer(context.constructType(Object.class));
			json.writeStartArray();
			for (Object part : this.parts.take().apply(value)) {
				if (part == null) {
					json.writeNull();
				}
				else {
					context.findContentValueSerializer(part.getClass(), null)
						.serializeWithType(part, json, context, types);
				}
			}
			json.writeEndArray();
		}

		@Override
		public void serializeWithType(Object value, JsonGenerator json, SerializationContext context,
				TypeSerializer type) {
			WritableTypeId id = type.writeTypePrefix(json, context,
					type.typeId(value, this.parts.type(), JsonToken.VALUE_STRING));
			serialize(value, json, context);
			type.writeTypeSuffix(json, context, id);
		}

	}

	/** Deserializer that creates a value from its parts. */
	private static final class Reader extends ValueDeserializer<Object> {

		private final Parts parts;

		private Reader(Parts parts) {
			this.parts = parts;
		}

		@Override
		public Object deserialize(JsonParser json, DeserializationContext context) {
			if (!json.isExpectedStartArrayToken()) {
				return context.reportInputMismatch(this, "it must be an array of parts");
			}
			List<Object> values = new ArrayList<>();
			while (json.nextToken() != JsonToken.END_ARRAY) {
				values.add(json.hasToken(JsonToken.VALUE_NULL) ? null : context.readValue(json, Object.class));
			}
			try {
				return this.parts.make().apply(values);
			}
			catch (RuntimeException ex) {
				return context.reportInputMismatch(this, "these are no parts of it");
			}
		}

	}

}
