package dev.sm.internal.cache.json;

import java.lang.reflect.Type;
import java.util.Collection;
import java.util.Map;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.json.JsonMapper;

/**
 * Codec that adds type names to JSON where the declared type is not specific enough. It
 * decodes each value before it is stored, to make sure that the value does not change.
 * Thread-safe.
 */
final class TypedJsonCodec implements CacheCodec {

	private static final String WHOLE = "; cache a record, or a class with getters and setters for all fields"
			+ " (without @JsonIgnore); computed fields may be transient";

	private final ObjectWriter writer;

	private final ObjectReader reader;

	TypedJsonCodec(JsonMapper mapper, Collection<String> trusted) {
		JsonMapper typed = Lossless.all(mapper)
			.addModules(new TypedParts(), new TypedKeys(this::writeKey, this::readKey))
			.setDefaultTyping(TypeNames.where(new TrustedTypes(trusted)))
			.build();
		this.writer = typed.writerFor(Object.class);
		this.reader = typed.readerFor(Object.class);
	}

	private String writeKey(Object key) {
		return this.writer.writeValueAsString(key);
	}

	private Object readKey(String json) {
		return this.reader.readValue(json);
	}

	@Override
	public byte[] encode(Object value) {
		String type = "a value of type " + value.getClass().getTypeName();
		byte[] bytes;
		try {
			bytes = this.writer.writeValueAsBytes(value);
		}
		catch (JacksonException ex) {
			throw new CacheCodecException(type + " cannot be written: " + reason(ex), null);
		}
		Object copy;
		try {
			copy = this.reader.readValue(bytes);
		}
		catch (JacksonException ex) {
			throw new CacheCodecException(type + " could not be read again: " + reason(ex) + WHOLE, null);
		}
		String changed = (copy != null) ? SameValue.difference(value, copy) : "all of it";
		if (changed != null) {
			throw new CacheCodecException(
					type + " changes when it is read again: Jackson changes or omits " + changed + WHOLE, null);
		}
		return bytes;
	}

	@Override
	@SuppressWarnings("TypeParameterUnusedInFormals") // the Type argument stands for T
	public <T> T decode(byte[] bytes, Type type) {
		try {
			return this.reader.readValue(bytes);
		}
		catch (JacksonException ex) {
			throw new CacheCodecException(reason(ex), null);
		}
	}

	private static String reason(JacksonException ex) {
		for (Throwable cause = ex; cause != null; cause = cause.getCause()) {
			if (cause instanceof TypeNames.RefusedTypeException refused) {
				return refused.getOriginalMessage();
			}
			if (cause instanceof InvalidTypeIdException type) {
				String id = String.valueOf(type.getTypeId());
				return "type '" + id.substring(0, Math.min(200, id.length()))
						+ "' does not exist or is not trusted: its package must be a trusted one. Add it to 'sm.cache.spring.trusted-packages'";
			}
		}
		// contains types, but never a value
		String problem = (ex instanceof InvalidDefinitionException) ? ex.getOriginalMessage()
				: ex.getClass().getSimpleName();
		return problem + place(ex);
	}

	/** Returns the path of properties, but never a key or a value. */
	private static String place(JacksonException ex) {
		String place = "";
		for (JacksonException.Reference reference : ex.getPath()) {
			Object from = reference.from();
			if (reference.getPropertyName() != null && from != null && !(from instanceof Map<?, ?>)) {
				Class<?> type = (from instanceof Class<?> known) ? known : from.getClass();
				place = Map.class.isAssignableFrom(type) ? place
						: " at '" + reference.getPropertyName() + "' of " + type.getTypeName();
			}
		}
		return place;
	}

}
