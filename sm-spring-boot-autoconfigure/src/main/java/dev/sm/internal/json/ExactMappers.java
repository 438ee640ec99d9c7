package dev.sm.internal.json;

import java.sql.Timestamp;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Set;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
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
		return JsonMapper.builder(factory)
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
					DateTimeFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE);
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
