package dev.sm.internal.json;

import java.sql.Timestamp;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/**
 * Settings of the mappers that keep private fields, and the precision and zone of dates.
 */
public final class ExactMappers {

	private ExactMappers() {
	}

	public static JsonMapper.Builder builder() {
		return builder(new JsonFactory());
	}

	static JsonMapper.Builder builder(JsonFactory factory) {
		return LazyObjects.refusedBy(JsonMapper.builder(factory))
			// such as Kotlin's; Module beans are made for the web
			.findAndAddModules()
			.addModule(new SimpleModule().addAbstractTypeMapping(Set.class, LinkedHashSet.class)
				// Jackson cuts a timestamp to milliseconds
				.addSerializer(Timestamp.class, new TimestampSerializer())
				.addKeySerializer(Date.class, new DateKeySerializer())
				.addKeyDeserializer(Date.class, new DateKeyDeserializer())
				.addKeyDeserializer(Timestamp.class, new TimestampKeyDeserializer())
				.addDeserializer(Date.class, new DateDeserializer())
				.addDeserializer(Timestamp.class, new TimestampDeserializer()))
			.changeDefaultVisibility((visibility) -> visibility.withFieldVisibility(Visibility.ANY))
			.enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
			.disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
			.enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
			.disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE, DateTimeFeature.NORMALIZE_DESERIALIZED_ZONE_ID,
					DateTimeFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE);
	}

	private static final class TimestampSerializer extends StdScalarSerializer<Timestamp> {

		private static final DateTimeFormatter NINE_DIGITS = new DateTimeFormatterBuilder().appendInstant(9)
			.toFormatter(Locale.ROOT);

		TimestampSerializer() {
			super(Timestamp.class);
		}

		@Override
		public void serialize(Timestamp value, JsonGenerator json, SerializationContext context) {
			json.writeString(NINE_DIGITS.format(value.toInstant()));
		}

	}

	/** JPA puts timestamps into fields that are declared as {@code Date}. */
	private static final class DateDeserializer extends StdScalarDeserializer<Date> {

		private static final Pattern NINE_DIGITS = Pattern.compile("\\.\\d{9}Z$");

		DateDeserializer() {
			super(Date.class);
		}

		@Override
		public Date deserialize(JsonParser json, DeserializationContext context) {
			return NINE_DIGITS.matcher(json.getValueAsString("")).find() ? context.readValue(json, Timestamp.class)
					: _parseDate(json, context);
		}

	}

	private static final class DateKeySerializer extends ValueSerializer<Date> {

		@Override
		public void serialize(Date key, JsonGenerator json, SerializationContext context) {
			if (key instanceof Timestamp time) {
				json.writeName(TimestampSerializer.NINE_DIGITS.format(time.toInstant()));
			}
			else {
				context.defaultSerializeDateKey(key, json);
			}
		}

	}

	private static final class DateKeyDeserializer extends KeyDeserializer {

		@Override
		public Object deserializeKey(String key, DeserializationContext context) {
			try {
				return DateDeserializer.NINE_DIGITS.matcher(key).find()
						? new TimestampKeyDeserializer().deserializeKey(key, context) : context.parseDate(key);
			}
			catch (IllegalArgumentException ex) {
				return context.handleWeirdKey(Date.class, key, "not a date");
			}
		}

	}

	private static final class TimestampKeyDeserializer extends KeyDeserializer {

		@Override
		public Object deserializeKey(String key, DeserializationContext context) {
			try {
				return Timestamp.from(Instant.parse(key));
			}
			catch (DateTimeException | IllegalArgumentException ex) {
				return context.handleWeirdKey(Timestamp.class, key, "not a timestamp");
			}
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
