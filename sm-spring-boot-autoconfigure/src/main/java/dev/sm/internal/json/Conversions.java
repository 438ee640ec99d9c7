package dev.sm.internal.json;

import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.core.util.JsonParserDelegate;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.jackson.JsonNodeDeserializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.type.ArrayType;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;

/**
 * Check that a stored part survives when Jackson reads it as a type of the JDK, or as any
 * map or collection. Another release may have written it as another type, and Jackson
 * converts whatever it can. What the application's own constructors and deserializers
 * make of a part is not checked.
 */
@SuppressWarnings("serial")
final class Conversions extends ValueDeserializerModifier {

	private static final String CHANGES = "the stored value would change";

	private final Function<Object, String> writer;

	/**
	 * @param writer returns the text that would be stored for a value
	 */
	Conversions(Function<Object, String> writer) {
		this.writer = writer;
	}

	@SuppressWarnings("unchecked")
	SimpleModule module() {
		SimpleModule module = new SimpleModule("conversions").setDeserializerModifier(this);
		// Jackson passes the deserializers of trees to no modifier
		for (Class<?> type : List.of(JsonNode.class, ObjectNode.class, ArrayNode.class)) {
			module.addDeserializer((Class<Object>) type, new CheckedTree(JsonNodeDeserializer.getDeserializer(type)));
		}
		return module;
	}

	@Override
	public ValueDeserializer<?> modifyDeserializer(DeserializationConfig config, BeanDescription.Supplier bean,
			ValueDeserializer<?> standard) {
		return (mayChange(bean.getBeanClass()) && !(standard instanceof BeanDeserializerBase)) ? new Checked(standard)
				: standard;
	}

	@Override
	public ValueDeserializer<?> modifyArrayDeserializer(DeserializationConfig config, ArrayType type,
			BeanDescription.Supplier bean, ValueDeserializer<?> standard) {
		return type.getContentType().isPrimitive() ? new Checked(standard) : standard;
	}

	@Override
	public ValueDeserializer<?> modifyCollectionDeserializer(DeserializationConfig config, CollectionType type,
			BeanDescription.Supplier bean, ValueDeserializer<?> standard) {
		return new Checked(standard);
	}

	@Override
	public ValueDeserializer<?> modifyMapDeserializer(DeserializationConfig config, MapType type,
			BeanDescription.Supplier bean, ValueDeserializer<?> standard) {
		return new Checked(standard);
	}

	@Override
	public KeyDeserializer modifyKeyDeserializer(DeserializationConfig config, JavaType type,
			KeyDeserializer standard) {
		return (!mayChange(type.getRawClass()) || type.isEnumType()) ? standard : new KeyDeserializer() {

			@Override
			public Object deserializeKey(String stored, DeserializationContext context) {
				Object key = standard.deserializeKey(stored, context);
				return survives(stored, false, key) ? key : context.reportInputMismatch(type, CHANGES);
			}

		};
	}

	private static boolean mayChange(Class<?> type) {
		return type.isPrimitive() || (Fingerprint.isOfJdk(type) && type != String.class);
	}

	private boolean survives(String stored, boolean number, @Nullable Object value) {
		if (value == null) {
			return false;
		}
		// the texts of these depend on the JDK's rules for zones, and on the disk
		if (stored.equals(value.toString())
				|| (!number && ((value instanceof ZonedDateTime && stored.contains("T")) || value instanceof Path))) {
			return true;
		}
		String written = this.writer.apply(value);
		try {
			return stored.equals(written) || (number ? new BigDecimal(stored).compareTo(new BigDecimal(written)) == 0
					: OffsetDateTime.parse(stored).equals(OffsetDateTime.parse(written)));
		}
		catch (NumberFormatException | DateTimeException ex) {
			return false;
		}
	}

	/** A tree keeps each decimal as a {@code double}. */
	private final class CheckedTree extends DelegatingDeserializer {

		CheckedTree(ValueDeserializer<?> standard) {
			super(standard);
		}

		@Override
		protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
			return new CheckedTree(standard);
		}

		@Override
		public @Nullable Object getAbsentValue(DeserializationContext context) {
			return getDelegatee().getAbsentValue(context);
		}

		@Override
		public Object deserialize(JsonParser json, DeserializationContext context) {
			return super.deserialize(new JsonParserDelegate(json) {
				@Override
				public double getDoubleValue() {
					double value = super.getDoubleValue();
					return survives(getString(), true, value) ? value
							: context.<Double>reportInputMismatch(JsonNode.class, CHANGES);
				}
			}, context);
		}

	}

	private final class Checked extends DelegatingDeserializer {

		Checked(ValueDeserializer<?> standard) {
			super(standard);
		}

		@Override
		protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
			return new Checked(standard);
		}

		@Override
		public @Nullable Object deserialize(JsonParser json, DeserializationContext context) {
			if (!handledType().isArray()) {
				return check(json, context, () -> super.deserialize(json, context));
			}
			// bytes and characters are stored as a text
			return json.hasToken(JsonToken.START_ARRAY) ? readPrimitives(json, context)
					: super.deserialize(json, context);
		}

		@Override
		public @Nullable Object deserializeWithType(JsonParser json, DeserializationContext context,
				TypeDeserializer types) {
			// a part with the name of its class is checked as that class
			return json.currentToken().isScalarValue()
					? check(json, context, () -> super.deserializeWithType(json, context, types))
					: super.deserializeWithType(json, context, types);
		}

		/** A stored {@code null} is not 0. */
		@Override
		public @Nullable Object getNullValue(DeserializationContext context) {
			return handledType().isPrimitive() ? context.reportInputMismatch(this, CHANGES)
					: super.getNullValue(context);
		}

		/** A new field is. */
		@Override
		public @Nullable Object getAbsentValue(DeserializationContext context) {
			return getDelegatee().getAbsentValue(context);
		}

		private @Nullable Object check(JsonParser json, DeserializationContext context,
				Supplier<@Nullable Object> reader) {
			JsonToken token = json.currentToken();
			if (token.isScalarValue() && token != JsonToken.VALUE_NULL) {
				String stored = json.getString();
				Object value = reader.get();
				return survives(stored, token.isNumeric(), value) ? value : context.reportInputMismatch(this, CHANGES);
			}
			TokenStreamContext entries = json.streamReadContext();
			Object value = reader.get();
			// entries that have become equal are merged
			int size = (value instanceof Map<?, ?> map) ? map.size()
					: (value instanceof Collection<?> all) ? all.size() : Integer.MAX_VALUE;
			return (token.isStructStart() && (size < entries.getEntryCount() || value instanceof TemporalAccessor))
					? context.reportInputMismatch(this, CHANGES) : value;
		}

		/** Jackson would convert the elements without their deserializer. */
		private Object readPrimitives(JsonParser json, DeserializationContext context) {
			Class<?> type = handledType().getComponentType();
			ValueDeserializer<Object> elements = context.findRootValueDeserializer(context.constructType(type));
			Object array = Array.newInstance(type, 16);
			int size = 0;
			while (json.nextToken() != JsonToken.END_ARRAY) {
				array = (size < Array.getLength(array)) ? array : resize(array, size, 2 * size);
				Array.set(array, size++, json.hasToken(JsonToken.VALUE_NULL) ? elements.getNullValue(context)
						: elements.deserialize(json, context));
			}
			return resize(array, size, size);
		}

		private Object resize(Object array, int used, int length) {
			Object resized = Array.newInstance(handledType().getComponentType(), length);
			System.arraycopy(array, 0, resized, 0, used);
			return resized;
		}

	}

}
