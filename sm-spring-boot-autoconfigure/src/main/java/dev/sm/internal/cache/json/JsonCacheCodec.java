package dev.sm.internal.cache.json;

import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import dev.sm.internal.json.Difference;
import dev.sm.internal.json.ExactMappers;
import dev.sm.internal.json.LazyObjects;
import dev.sm.internal.json.RuntimeTypes;
import dev.sm.internal.json.StateJson;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.jdk.NumberDeserializers.NumberDeserializer;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.BeanSerializerBuilder;
import tools.jackson.databind.ser.ValueSerializerModifier;

import org.springframework.util.ReflectionUtils;

/**
 * Codec that stores values as JSON. Whole numbers become decimal digits. It has a mapper
 * of its own, because the JSON that an application shows to others may omit or shorten
 * something. Thread-safe.
 */
public final class JsonCacheCodec implements CacheCodec {

	private static final String FIX = ". Copy what you need into records that declare the exact types of their parts."
			+ " For a load, request the stored type, and make ignored fields transient. Or add a CacheCodec bean";

	private static final Set<Type> CONTAINERS = Set.of(Map.class, Set.class, List.class, Collection.class);

	private final IgnoredFields ignored = new IgnoredFields();

	private final JsonMapper mapper = ExactMappers.builder(new JsonFactory())
		.annotationIntrospector(new Whole())
		.addModule(new SimpleModule("cache").setSerializerModifier(this.ignored)
			.addDeserializer(Number.class, new WideEnough()))
		.build();

	@Override
	public byte[] encode(Object value) {
		return encode(value, writing(value, () -> RuntimeTypes.of(value)), this.ignored::isStored);
	}

	/**
	 * The caller of a load gets the value itself, so ignored fields must not differ
	 * either.
	 */
	@Override
	public byte[] encode(Object value, Type type) {
		return encode(value, type, (owner, field) -> true);
	}

	private byte[] encode(Object value, Type type, BiPredicate<Object, Field> counts) {
		Object content = (type instanceof ParameterizedType generic && CONTAINERS.contains(generic.getRawType()))
				? writing(value, () -> StateJson.elements(value)) : value;
		// only the type arguments tell Jackson that elements need their type ids
		JavaType written = this.mapper.constructType((type instanceof ParameterizedType) ? type : Object.class);
		byte[] bytes = writing(value, () -> this.mapper.writerFor(written).writeValueAsBytes(content));
		String difference = Difference.between(value, content, readBack(bytes, type), counts);
		if (difference != null) {
			throw new CacheCodecException("a value of type " + value.getClass().getTypeName()
					+ " changes when its JSON is read as " + type.getTypeName() + " (value" + difference + ")" + FIX,
					null);
		}
		return bytes;
	}

	/** Any step may be the first to touch a lazy part. */
	private static <T> T writing(Object value, Supplier<T> step) {
		try {
			return step.get();
		}
		catch (RuntimeException ex) {
			throw new CacheCodecException("a value of type " + value.getClass().getName()
					+ " cannot be written as JSON: value" + StateJson.path(ex) + ": "
					+ Objects.requireNonNullElse(LazyObjects.advice(ex),
							ex.getClass().getSimpleName() + ". Copy what you need into a record, without cycles"),
					null);
		}
	}

	private Object readBack(byte[] bytes, Type type) {
		try {
			return decode(bytes, type);
		}
		catch (CacheCodecException ex) {
			throw new CacheCodecException(ex.getMessage() + FIX, null);
		}
	}

	@Override
	@SuppressWarnings("TypeParameterUnusedInFormals") // the Type argument stands for T
	public <T> T decode(byte[] bytes, Type type) {
		try {
			return this.mapper.readValue(bytes, this.mapper.constructType(type));
		}
		catch (JacksonException ex) {
			throw new CacheCodecException("JSON cannot be read as " + type.getTypeName() + " ("
					+ ex.getClass().getSimpleName() + ") at value" + StateJson.path(ex), null);
		}
	}

	/** Record of the fields that Jackson leaves out, whichever annotation asks for it. */
	@SuppressWarnings("serial")
	private static final class IgnoredFields extends ValueSerializerModifier {

		private final Map<Class<?>, Set<String>> written = new ConcurrentHashMap<>();

		@Override
		public BeanSerializerBuilder updateBuilder(SerializationConfig config, BeanDescription.Supplier bean,
				BeanSerializerBuilder builder) {
			List<String> names = builder.getProperties().stream().map(BeanPropertyWriter::getName).toList();
			// what an any-getter writes has no name
			if (bean.get().findAnyGetter() == null) {
				this.written.put(bean.getBeanClass(), bean.get()
					.findProperties()
					.stream()
					.filter((property) -> names.contains(property.getName()) || property.findReferenceType() != null)
					.map((property) -> property.hasField() ? property.getField().getName() : property.getInternalName())
					.collect(Collectors.toSet()));
			}
			return builder;
		}

		boolean isStored(Object owner, Field field) {
			Set<String> names = this.written.get(owner.getClass());
			return (names != null) ? names.contains(field.getName()) : !field.isAnnotationPresent(JsonIgnore.class);
		}

	}

	/** Reader of a number without a declared type. A {@code Double} may be too narrow. */
	private static final class WideEnough extends StdScalarDeserializer<Number> {

		WideEnough() {
			super(Number.class);
		}

		@Override
		public Number deserialize(JsonParser json, DeserializationContext context) {
			if (!json.hasToken(JsonToken.VALUE_NUMBER_FLOAT)) {
				return (Number) NumberDeserializer.instance.deserialize(json, context);
			}
			double rounded = Double.parseDouble(json.getString());
			BigDecimal exact = json.getDecimalValue();
			return (Double.isFinite(rounded) && BigDecimal.valueOf(rounded).compareTo(exact) == 0) ? (Number) rounded
					: exact;
		}

	}

	/** Introspector that reads whatever it writes. */
	@SuppressWarnings("serial")
	private static final class Whole extends ExactMappers.Introspector {

		@Override
		public JsonProperty.@Nullable Access findPropertyAccess(MapperConfig<?> config, Annotated annotated) {
			JsonProperty.Access access = super.findPropertyAccess(config, annotated);
			return (access == JsonProperty.Access.WRITE_ONLY) ? access : null;
		}

		@Override
		public JsonIgnoreProperties.Value findPropertyIgnoralByName(MapperConfig<?> config, Annotated annotated) {
			JsonIgnoreProperties.Value ignored = super.findPropertyIgnoralByName(config, annotated);
			return ignored.getAllowGetters() ? ignored.withAllowSetters() : ignored;
		}

		/** Else a record could not be read without a primitive that it never stores. */
		@Override
		public JsonSetter.Value findSetterInfo(MapperConfig<?> config, Annotated annotated) {
			if (annotated instanceof AnnotatedParameter parameter && parameter.getRawType().isPrimitive()) {
				String name = findImplicitPropertyName(config, parameter);
				Field field = (name != null) ? ReflectionUtils.findField(parameter.getDeclaringClass(), name) : null;
				if (field != null && isLeftOut(field)) {
					return JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY);
				}
			}
			return super.findSetterInfo(config, annotated);
		}

		private static boolean isLeftOut(Field field) {
			JsonProperty property = field.getAnnotation(JsonProperty.class);
			return field.isAnnotationPresent(JsonIgnore.class)
					|| (property != null && property.access() == JsonProperty.Access.WRITE_ONLY);
		}

	}

}
