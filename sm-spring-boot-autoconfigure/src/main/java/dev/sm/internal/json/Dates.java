package dev.sm.internal.json;

import java.sql.Time;
import java.sql.Timestamp;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Date;
import java.util.Locale;
import java.util.function.BiFunction;
import java.util.function.LongFunction;
import java.util.regex.Pattern;

import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.StdScalarSerializer;
import tools.jackson.databind.util.StdDateFormat;

/**
 * Text of {@link Date} and its subclasses. JPA puts them into fields that are declared as
 * {@code Date}, so the text shows the class.
 */
@SuppressWarnings({ "JavaUtilDate", "UndefinedEquals" })
final class Dates {

	private static final DateTimeFormatter NINE_DIGITS = new DateTimeFormatterBuilder().appendInstant(9)
		.toFormatter(Locale.ROOT);

	private static final Pattern TIMESTAMP = Pattern.compile(".*\\.\\d{9}Z");

	private static final Pattern DAY = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");

	private static final Pattern TIME = Pattern.compile("\\d\\d:\\d\\d:\\d\\d");

	private Dates() {
	}

	static SimpleModule module() {
		SimpleModule module = new SimpleModule("dates");
		module.addSerializer(Date.class, new StdScalarSerializer<>(Date.class) {
			@Override
			public void serialize(Date value, JsonGenerator json, SerializationContext context) {
				json.writeString(text(value));
			}
		});
		module.addKeySerializer(Date.class, new ValueSerializer<>() {
			@Override
			public void serialize(Date key, JsonGenerator json, SerializationContext context) {
				json.writeName(text(key));
			}
		});
		addReaders(module, Date.class, Date::new);
		addReaders(module, java.sql.Date.class, java.sql.Date::new);
		addReaders(module, Time.class, Time::new);
		addReaders(module, Timestamp.class, Timestamp::new);
		return module;
	}

	private static <T extends Date> void addReaders(SimpleModule module, Class<T> type, LongFunction<T> ofMillis) {
		BiFunction<String, DeserializationContext, T> reader = (text, context) -> {
			try {
				Date date = parse(text, context);
				return type.isInstance(date) ? type.cast(date) : ofMillis.apply(date.getTime());
			}
			catch (DateTimeException | IllegalArgumentException ex) {
				throw context.weirdStringException(text, type, "not a date");
			}
		};
		module.addDeserializer(type, new StdScalarDeserializer<T>(type) {
			@Override
			public T deserialize(JsonParser json, DeserializationContext context) {
				return reader.apply(json.getString(), context);
			}
		});
		module.addKeyDeserializer(type, new KeyDeserializer() {
			@Override
			public Object deserializeKey(String key, DeserializationContext context) {
				return reader.apply(key, context);
			}
		});
	}

	private static String text(Date date) {
		if (date instanceof Timestamp time) {
			// Jackson would cut it to milliseconds
			return NINE_DIGITS.format(time.toInstant());
		}
		// as instants, these would depend on the time zone of the reader
		boolean local = (date instanceof java.sql.Date day && java.sql.Date.valueOf(day.toLocalDate()).equals(day))
				|| (date instanceof Time time && Time.valueOf(time.toLocalTime()).equals(time));
		return local ? date.toString() : new StdDateFormat().format(date);
	}

	private static Date parse(String text, DeserializationContext context) {
		if (TIMESTAMP.matcher(text).matches()) {
			return Timestamp.from(Instant.parse(text));
		}
		if (DAY.matcher(text).matches()) {
			return java.sql.Date.valueOf(text);
		}
		return TIME.matcher(text).matches() ? Time.valueOf(text) : context.parseDate(text);
	}

}
