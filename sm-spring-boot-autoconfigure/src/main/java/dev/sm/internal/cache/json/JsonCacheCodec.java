package dev.sm.internal.cache.json;

import java.lang.reflect.Type;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Set;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/**
 * Codec that stores values as JSON. Whole numbers become decimal digits. It has a mapper
 * of its own, because the JSON that an application shows to others may omit or shorten
 * something. Thread-safe.
 */
public final class JsonCacheCodec implements CacheCodec {

	private final JsonMapper mapper = JsonMapper.builder()
		.annotationIntrospector(new Whole())
		// such as Kotlin's; Module beans are made for the web
		.findAndAddModules()
		.addModule(new SimpleModule().addAbstractTypeMapping(Set.class, LinkedHashSet.class)
			// Jackson cuts a timestamp to milliseconds
			.addSerializer(Timestamp.class, new TimestampSerializer())
			.addDeserializer(Timestamp.class, new TimestampDeserializer()))
		.changeDefaultVisibility((visibility) -> visibility.withFieldVisibility(Visibility.ANY))
		.enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
		.disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
		.enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
		.disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE, DateTimeFeature.NORMALIZE_DESERIALIZED_ZONE_ID,
				DateTimeFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE)
		.build();

	@Override
	public byte[] encode(Object value) {
		try {
			return this.mapper.writeValueAsBytes(value);
		}
		catch (JacksonException ex) {
			throw new CacheCodecException("a value of type " + value.getClass().getName()
					+ " cannot be written as JSON (" + ex.getClass().getSimpleName() + ")", null);
		}
	}

	@Override
	public byte[] encode(Object value, Type type) {
		byte[] bytes = encode(value);
		if (Fingerprint.of(value) != Fingerprint.of(decode(bytes, type))) {
			throw new CacheCodecException(
					"a value of type " + value.getClass().getTypeName() + " changes when its JSON is read as "
							+ type.getTypeName() + ": request the stored type, declare the exact types of its parts,"
							+ " and make fields that Jackson ignores transient; or add a CacheCodec bean",
					null);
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
			throw new CacheCodecException(
					"JSON cannot be read as " + type.getTypeName() + " (" + ex.getClass().getSimpleName() + ")", null);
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
		public boolean hasIgnoreMarker(MapperConfig<?> config, AnnotatedMember member) {
			return Fingerprint.isGenerated(member.getMember()) || super.hasIgnoreMarker(config, member);
		}

	}

	private static final class TimestampSerializer extends StdScalarSerializer<Timestamp> {

		TimestampSerializer() {
			super(Timestamp.class);
		}

		@Override
		public void serialize(Timestamp value, JsonGenerator json, SerializationContext context) {
			context.writeValue(json, value.toInstant());
		}

	}

	private static final class TimestampDeserializer extends StdScalarDeserializer<Timestamp> {

		TimestampDeserializer() {
			super(Timestamp.class);
		}

		@Override
		public Timestamp deserialize(JsonParser json, DeserializationContext context) {
			return Timestamp.from(context.readValue(json, Instant.class));
		}

	}

}
