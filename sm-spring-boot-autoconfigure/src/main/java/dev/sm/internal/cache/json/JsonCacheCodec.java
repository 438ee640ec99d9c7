package dev.sm.internal.cache.json;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.Calendar;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;

import javax.xml.datatype.XMLGregorianCalendar;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import dev.sm.internal.json.Difference;
import dev.sm.internal.json.ExactMappers;
import dev.sm.internal.json.Fingerprint;
import dev.sm.internal.json.LazyObjects;
import dev.sm.internal.json.StateJson;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Codec that stores values as JSON. Whole numbers become decimal digits. It has a mapper
 * of its own, because the JSON that an application shows to others may omit or shorten
 * something. Thread-safe.
 */
public final class JsonCacheCodec implements CacheCodec {

	private final JsonMapper mapper = ExactMappers
		.builder(JsonFactory.builder().addDecorator((factory, json) -> new ContainerCheck(json)).build())
		.annotationIntrospector(new Whole())
		.accessorNaming(new FieldsFirst())
		.addModule(StateJson.keys())
		.addModule(new SimpleModule("calendars").addSerializer(Calendar.class, new CalendarRefusal())
			.addSerializer(XMLGregorianCalendar.class, new CalendarRefusal()))
		.build();

	@Override
	public byte[] encode(Object value) {
		return write(value, Object.class);
	}

	private byte[] write(Object value, Type type) {
		try {
			return this.mapper.writerFor(this.mapper.constructType(type)).writeValueAsBytes(value);
		}
		catch (RuntimeException ex) {
			String advice = (NestedExceptionUtils.getMostSpecificCause(ex) instanceof CacheCodecException refusal)
					? refusal.getMessage() : LazyObjects.advice(ex);
			throw new CacheCodecException("a value of type " + value.getClass().getName()
					+ " cannot be written as JSON: value" + StateJson.path(ex) + ": "
					+ Objects.requireNonNullElse(advice,
							ex.getClass().getSimpleName() + ". Copy what you need into a record, without cycles"),
					null);
		}
	}

	@Override
	public byte[] encode(Object value, Type type) {
		// only the type arguments tell Jackson that elements need their type ids
		byte[] bytes = write(value, (type instanceof ParameterizedType) ? type : Object.class);
		String difference = Difference.between(value, value, decode(bytes, type));
		if (difference != null) {
			throw new CacheCodecException("a value of type " + value.getClass().getTypeName()
					+ " changes when its JSON is read as " + type.getTypeName() + " (value" + difference
					+ "): request the stored type, declare the exact types of its parts,"
					+ " and make fields that Jackson ignores transient; or add a CacheCodec bean", null);
		}
		return bytes;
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

	private static final class CalendarRefusal extends ValueSerializer<Object> {

		@Override
		public void serialize(Object value, JsonGenerator json, SerializationContext context) {
			throw new CacheCodecException("a calendar would lose its zone. Use ZonedDateTime", null);
		}

	}

	/** Generator that refuses a collection or a map with more than its elements. */
	private static final class ContainerCheck extends JsonGeneratorDelegate {

		ContainerCheck(JsonGenerator json) {
			super(json);
		}

		@Override
		public JsonGenerator writeStartObject(@Nullable Object value) {
			return super.writeStartObject(checked(value));
		}

		@Override
		public JsonGenerator writeStartArray(@Nullable Object value, int size) {
			return super.writeStartArray(checked(value), size);
		}

		/**
		 * Whether a class of the JDK keeps the elements, so that other fields are extra.
		 */
		private static boolean inheritsElements(Class<?> type) {
			return Fingerprint.isOfJdk(type) ? type != Object.class && !Modifier.isAbstract(type.getModifiers())
					: inheritsElements(type.getSuperclass());
		}

		private static @Nullable Object checked(@Nullable Object value) {
			if ((value instanceof Collection || value instanceof Map) && inheritsElements(value.getClass())
					&& !Difference.FIELDS.get(value.getClass()).isEmpty()) {
				throw new CacheCodecException("a collection would lose its own fields. Put both into a record", null);
			}
			// a subclass may set its comparator itself
			Comparator<?> order = (value != null && Fingerprint.isOfJdk(value.getClass()))
					? Difference.comparator(value) : null;
			if (order != null && !order.equals(Comparator.naturalOrder())) {
				throw new CacheCodecException("it would lose its comparator. Copy it into a List or a LinkedHashMap",
						null);
			}
			return value;
		}

	}

	/** Introspector that ignores the annotations that shorten a value for the web. */
	@SuppressWarnings("serial")
	private static final class Whole extends JacksonAnnotationIntrospector {

		@Override
		public JsonFormat.@Nullable Value findFormat(MapperConfig<?> config, Annotated annotated) {
			return null;
		}

		@Override
		public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated annotated) {
			return JsonInclude.Value.empty();
		}

		@Override
		public JsonProperty.@Nullable Access findPropertyAccess(MapperConfig<?> config, Annotated annotated) {
			JsonProperty.Access access = super.findPropertyAccess(config, annotated);
			return (access == JsonProperty.Access.READ_ONLY) ? JsonProperty.Access.READ_WRITE : access;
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
				if (field != null && field.isAnnotationPresent(JsonIgnore.class)) {
					return JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY);
				}
			}
			return super.findSetterInfo(config, annotated);
		}

		@Override
		public boolean hasIgnoreMarker(MapperConfig<?> config, AnnotatedMember member) {
			return Fingerprint.isGenerated(member.getMember()) || super.hasIgnoreMarker(config, member);
		}

	}

}
