package dev.sm.internal.json;

import java.text.ParsePosition;
import java.text.SimpleDateFormat;
import java.time.Duration;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import java.util.Calendar;
import java.util.Date;
import java.util.Set;

import com.fasterxml.jackson.annotation.JsonFormat;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;

/**
 * Keeps the {@code @JsonFormat} of a date or time from changing its value. A pattern is
 * made for a web API, and may drop the zone or some digits, so it is never used for
 * writing. It is still used to read the values that were stored with it.
 */
@SuppressWarnings("serial")
final class DatePatterns extends ValueDeserializerModifier {

	/** As numbers, these would lose their offset, or depend on the pattern's unit. */
	private static final Set<Class<?>> ALWAYS_TEXT = Set.of(OffsetDateTime.class, ZonedDateTime.class, Duration.class);

	private static final Set<String> ISO_DATE = Set.of("yyyy-MM-dd", "uuuu-MM-dd");

	/**
	 * Returns the format in which to write a field. A date with a pattern becomes
	 * numbers, because Jackson reads those with any pattern and with none. If its pattern
	 * is that of ISO 8601, it stays a text, which SQL can compare.
	 */
	static JsonFormat.@Nullable Value forWriting(JavaType field, JsonFormat.Value annotated) {
		if (field.getContentType() != null) {
			return forWriting(field.getContentType(), annotated);
		}
		if (!isDate(field.getRawClass())) {
			return annotated;
		}
		boolean text = ALWAYS_TEXT.contains(field.getRawClass())
				|| (field.hasRawClass(LocalDate.class) && ISO_DATE.contains(annotated.getPattern()));
		return (annotated.hasPattern() && !text) ? JsonFormat.Value.forShape(JsonFormat.Shape.NUMBER) : null;
	}

	private static boolean isDate(Class<?> type) {
		return isLegacyDate(type) || type == Duration.class
				|| (TemporalAccessor.class.isAssignableFrom(type) && !type.isEnum());
	}

	private static boolean isLegacyDate(Class<?> type) {
		return Date.class.isAssignableFrom(type) || Calendar.class.isAssignableFrom(type);
	}

	@Override
	public ValueDeserializer<?> modifyDeserializer(DeserializationConfig config, BeanDescription.Supplier bean,
			ValueDeserializer<?> standard) {
		return (isDate(bean.getBeanClass()) && standard.handledType() != null)
				? new PatternOrStandard(standard, standard, JsonFormat.Value.empty()) : standard;
	}

	/** Reads a text by the field's pattern if it matches, and otherwise as ISO 8601. */
	private static final class PatternOrStandard extends DelegatingDeserializer {

		private final ValueDeserializer<?> standard;

		private final JsonFormat.Value format;

		PatternOrStandard(ValueDeserializer<?> formatted, ValueDeserializer<?> standard, JsonFormat.Value format) {
			super(formatted);
			this.standard = standard;
			this.format = format;
		}

		@Override
		protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> formatted) {
			return new PatternOrStandard(formatted, this.standard, this.format);
		}

		@Override
		public ValueDeserializer<?> createContextual(DeserializationContext context, @Nullable BeanProperty field) {
			ValueDeserializer<?> formatted = context.handleSecondaryContextualization(this.standard, field,
					context.constructType(handledType()));
			JsonFormat.Value format = findFormatOverrides(context, field, handledType());
			return format.hasPattern() ? new PatternOrStandard(formatted, this.standard, format) : formatted;
		}

		@Override
		public Object deserialize(JsonParser parser, DeserializationContext context) {
			if (!parser.hasToken(JsonToken.VALUE_STRING)) {
				return super.deserialize(parser, context);
			}
			if (isLegacyDate(handledType()) && !matchesToItsEnd(parser.getString().strip(), context)) {
				return this.standard.deserialize(parser, context);
			}
			try {
				return super.deserialize(parser, context);
			}
			catch (DatabindException ex) {
				return this.standard.deserialize(parser, context);
			}
		}

		/** {@code SimpleDateFormat} ignores what follows its pattern, such as a time. */
		private boolean matchesToItsEnd(String text, DeserializationContext context) {
			ParsePosition position = new ParsePosition(0);
			new SimpleDateFormat(this.format.getPattern(),
					this.format.hasLocale() ? this.format.getLocale() : context.getLocale())
				.parse(text, position);
			return position.getIndex() == text.length();
		}

	}

}
