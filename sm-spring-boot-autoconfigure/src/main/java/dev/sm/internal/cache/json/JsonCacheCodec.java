package dev.sm.internal.cache.json;

import java.lang.reflect.Type;
import java.util.Objects;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import dev.sm.internal.json.ExactMappers;
import dev.sm.internal.json.Fingerprint;
import dev.sm.internal.json.LazyObjects;
import dev.sm.internal.json.StateJson;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;

/**
 * Codec that stores values as JSON. Whole numbers become decimal digits. It has a mapper
 * of its own, because the JSON that an application shows to others may omit or shorten
 * something. Thread-safe.
 */
public final class JsonCacheCodec implements CacheCodec {

	private final JsonMapper mapper = ExactMappers.builder().annotationIntrospector(new Whole()).build();

	@Override
	public byte[] encode(Object value) {
		try {
			return this.mapper.writeValueAsBytes(value);
		}
		catch (RuntimeException ex) {
			throw new CacheCodecException("a value of type " + value.getClass().getName()
					+ " cannot be written as JSON: value" + StateJson.path(ex) + ": "
					+ Objects.requireNonNullElse(LazyObjects.advice(ex),
							ex.getClass().getSimpleName() + ". Copy what you need into a record, without cycles"),
					null);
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

}
