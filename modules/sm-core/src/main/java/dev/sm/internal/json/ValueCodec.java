package dev.sm.internal.json;

import java.lang.reflect.Type;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.Causes;
import dev.sm.json.ValueMapper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.ValueInstantiationException;

import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;

/**
 * Writes and reads the values of one declared type. Only what survives a round trip
 * through Jackson is preserved. Error messages name types and fields, but never include
 * their values. Thread-safe.
 */
public final class ValueCodec {

	private static final Logger logger = LoggerFactory.getLogger(ValueCodec.class);

	private static final int MAX_PATH_STEPS = 20;

	private static final int MAX_WARNINGS = 20;

	/** How many values are compared with their copies field by field, even if equal. */
	private static final int DEEP_COMPARISONS = 100;

	private final ObjectWriter writer;

	private final ObjectReader reader;

	private final ObjectReader strictReader;

	private final String subject;

	/** The paths of the fields that the log has named. */
	private final Set<String> warned = ConcurrentHashMap.newKeySet();

	private final AtomicLong copies = new AtomicLong();

	/**
	 * @param description what has the values, to begin a sentence with, such as "The
	 * state 'carts'"
	 */
	public ValueCodec(ValueMapper mapper, Type type, String description) {
		this(mapper, type, description, false);
	}

	private ValueCodec(ValueMapper mapper, Type type, String description, boolean stored) {
		JavaType declared = mapper.mapper().constructType(type);
		// Only type arguments tell Jackson that elements need their type ids. Without
		// any, the value's own class is better, because it shows a proxy.
		this.writer = declared.hasGenericTypes() ? mapper.mapper().writer().forType(declared)
				: mapper.mapper().writer();
		ObjectReader reader = mapper.mapper().readerFor(declared);
		this.reader = stored ? reader.withHandler(new UnknownFields()) : reader;
		this.strictReader = reader.with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
		this.subject = description + ": a " + type.getTypeName();
		if (KotlinDetector.isKotlinType(declared.getRawClass())
				&& !ClassUtils.isPresent("tools.jackson.module.kotlin.KotlinModule", null)) {
			logger.warn("{} is Kotlin's, and is read without its default values. Add jackson-module-kotlin",
					this.subject);
		}
	}

	/**
	 * Returns a codec for values that outlive a release. It warns once for each field
	 * that the JSON has and the class lacks, which is how a renamed field loses its data.
	 */
	public static ValueCodec forStoredValues(ValueMapper mapper, Type type, String description) {
		return new ValueCodec(mapper, type, description, true);
	}

	/**
	 * Writes a value and reads it back. Warns once for each field that the copy has lost.
	 * @throws IllegalArgumentException if the value cannot be written or read
	 */
	public Copy copy(Object value) {
		byte[] json = write(value);
		Object copy = read(json);
		for (String path : Differences.between(value, copy, this.copies.getAndIncrement() < DEEP_COMPARISONS)) {
			if (markIfFirstWarning(path)) {
				logger
					.warn("{} is not equal to its copy from JSON at value{}, and sm uses the copy. Jackson ignores that "
							+ "field, formats it, or reads it as another type. Give it a plain type, or make it transient",
							this.subject, path);
			}
		}
		return new Copy(copy, json);
	}

	private boolean markIfFirstWarning(String field) {
		return this.warned.size() < MAX_WARNINGS && this.warned.add(field);
	}

	/**
	 * Writes a value without reading it back.
	 * @throws IllegalArgumentException if it cannot be written
	 */
	public byte[] write(Object value) {
		try {
			return this.writer.writeValueAsBytes(value);
		}
		catch (RuntimeException ex) {
			throw failure("cannot be written as JSON", ex);
		}
	}

	/**
	 * Reads a value.
	 * @throws IllegalArgumentException if the JSON is no value of this type
	 */
	public Object read(byte[] json) {
		Object value;
		try {
			value = this.reader.readValue(json);
		}
		catch (RuntimeException ex) {
			throw failure("cannot be read from JSON", ex);
		}
		if (value == null) {
			throw new IllegalArgumentException(
					this.subject + " is read from JSON as null. Let its creator return a value");
		}
		return value;
	}

	/**
	 * Reads a value that a person has typed. A field that the class lacks is refused,
	 * because a misspelled name would otherwise reset the real field without a word.
	 * @throws IllegalArgumentException if the JSON is no value of this type. The second
	 * line of its message may quote a name from the JSON
	 */
	public Object readStrictly(String json) {
		try {
			return Objects.requireNonNull(this.strictReader.readValue(json));
		}
		catch (RuntimeException ex) {
			throw new IllegalArgumentException(this.subject
					+ " cannot be read from this JSON.\nCorrect the syntax, name or content at value" + path(ex));
		}
	}

	/** Has no cause, because only Jackson's messages about classes quote no value. */
	private IllegalArgumentException failure(String problem, RuntimeException ex) {
		String cure = (ex instanceof ValueInstantiationException)
				? " in its constructor. Name each parameter like its field, or add a constructor without parameters"
				: ". Use records of plain values, and keep the type of a field between releases";
		String reason = (ex instanceof InvalidDefinitionException definition) ? definition.getOriginalMessage()
				: Causes.root(ex).getClass().getSimpleName() + cure;
		return new IllegalArgumentException(this.subject + " " + problem + ", at value" + path(ex) + ": " + reason);
	}

	/** Returns the fields that lead to a failure, without the keys of maps. */
	private static String path(RuntimeException ex) {
		if (!(ex instanceof JacksonException jackson)) {
			return "";
		}
		return jackson.getPath()
			.stream()
			.limit(MAX_PATH_STEPS)
			.map((step) -> (step.getPropertyName() == null || step.from() instanceof Map) ? "[]"
					: "." + step.getPropertyName())
			.collect(Collectors.joining());
	}

	/**
	 * A value as Jackson has read it back, and the JSON from which it did.
	 */
	public record Copy(Object value, byte[] json) {
	}

	/** Warns of an unknown field, and leaves it to the mapper to skip or refuse it. */
	private final class UnknownFields extends DeserializationProblemHandler {

		@Override
		public boolean handleUnknownProperty(DeserializationContext context, JsonParser parser,
				ValueDeserializer<?> deserializer, Object beanOrClass, String field) {
			String type = ((beanOrClass instanceof Class<?> named) ? named : beanOrClass.getClass()).getName();
			if (markIfFirstWarning(type + "." + field)) {
				logger.warn("{} was stored with the field '{}', which {} lacks, so its content is dropped. If you have "
						+ "renamed the field, keep its stored name with @JsonProperty. If you have removed it, name it in @JsonIgnoreProperties",
						ValueCodec.this.subject, field, type);
			}
			return false;
		}

	}

}
