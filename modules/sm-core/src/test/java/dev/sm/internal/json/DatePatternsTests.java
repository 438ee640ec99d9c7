package dev.sm.internal.json;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonFormat;
import dev.sm.internal.json.ValueCodec.Usage;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** The {@code @JsonFormat} of a date changes no value, and what it has stored is read. */
class DatePatternsTests {

	private static final Instant INSTANT = Instant.parse("2027-04-30T22:00:01.123456789Z");

	private static final LocalDateTime TIME = LocalDateTime.parse("2027-05-01T15:00:01.123456789");

	private static final Formatted FORMATTED = new Formatted(Date.from(INSTANT), TIME.toLocalDate(), TIME, INSTANT,
			List.of(TIME.toLocalTime()), YearMonth.of(2027, 5));

	private static final Plain PLAIN = new Plain(Date.from(INSTANT), TIME.toLocalDate(), TIME, INSTANT,
			List.of(TIME.toLocalTime()), YearMonth.of(2027, 5));

	@Test
	void aPatternLosesNoDigitAndNoZone() {
		record Slot(@JsonFormat(pattern = "yyyy-MM-dd HH:mm Z") ZonedDateTime begins,
				@JsonFormat(pattern = "yyyy-MM-dd HH:mm Z", timezone = "UTC") OffsetDateTime ends,
				@JsonFormat(shape = JsonFormat.Shape.NUMBER_INT, pattern = "MINUTES") Duration takes,
				@JsonFormat(shape = JsonFormat.Shape.NUMBER) OffsetDateTime booked) {
		}
		OffsetDateTime offset = OffsetDateTime.parse("2027-05-01T15:00:01.5+05:30");
		Slot slot = new Slot(ZonedDateTime.parse("2027-05-01T15:00:01+02:00[Europe/Berlin]"), offset,
				Duration.ofSeconds(90), offset);
		assertThat(Codecs.copy(slot, Usage.STATE)).isEqualTo(slot);
		assertThat(Codecs.copy(FORMATTED, Usage.STATE)).isEqualTo(FORMATTED);
	}

	@Test
	void whatWasStoredWithAPatternIsRead() {
		assertThat(Codecs.read("""
				{'date':'2027-05-01', 'day':'01.05.2027', 'time':'2027-05-01 15:00', 'instant':'2027-05-01 06:00',
				 'hours':['15h00'], 'month':'05/2027'}""", Formatted.class, Usage.STATE))
			.isEqualTo(new Formatted(Date.from(Instant.parse("2027-04-30T16:00:00Z")), LocalDate.of(2027, 5, 1),
					LocalDateTime.parse("2027-05-01T15:00"), Instant.parse("2027-04-30T22:00:00Z"),
					List.of(LocalTime.of(15, 0)), YearMonth.of(2027, 5)));
		assertThatIllegalArgumentException()
			.isThrownBy(() -> Codecs.read("{'day':'soon'}", Formatted.class, Usage.STATE))
			.withMessageContaining("value.day");
	}

	@Test
	void aReleaseMayAddOrRemoveAPattern() {
		ValueCodec formatted = Codecs.of(Formatted.class, Usage.STATE);
		ValueCodec plain = Codecs.of(Plain.class, Usage.STATE);
		assertThat(formatted.read(plain.write(PLAIN))).isEqualTo(FORMATTED);
		assertThat(plain.read(formatted.write(FORMATTED))).isEqualTo(PLAIN);
	}

	@Test
	void aMapperThatAppliesThePatternsReadsWhatIsWritten() {
		byte[] json = Codecs.of(Formatted.class, Usage.STATE).write(FORMATTED);
		assertThat(Codecs.MAPPER.mapper().readValue(json, Formatted.class)).isEqualTo(FORMATTED);
	}

	@Test
	void anOperatorMayTypeADateInItsPattern() {
		record Day(@JsonFormat(pattern = "dd.MM.yyyy") LocalDate day) {
		}
		assertThat(Codecs.text(Codecs.of(Day.class, Usage.STATE).edit("{\"day\":\"01.05.2027\"}", null)))
			.isEqualTo("{'day':[2027,5,1]}");
	}

	@Test
	void aDayWithThePatternOfIso8601StaysATextThatSqlCanCompare() {
		record Day(@JsonFormat(pattern = "yyyy-MM-dd") LocalDate day) {
		}
		ValueCodec codec = Codecs.of(Day.class, Usage.STATE);
		Day day = new Day(LocalDate.of(2027, 5, 1));
		assertThat(Codecs.text(codec.write(day))).isEqualTo("{'day':'2027-05-01'}");
		assertThat(Codecs.read("{'day':[2027,5,1]}", Day.class, Usage.STATE)).isEqualTo(day);
		assertThat(codec.copy(new Day(LocalDate.MIN)).value()).isEqualTo(new Day(LocalDate.MIN));
	}

	@Test
	void theFormatOfOtherTypesApplies() {
		record Id(@JsonFormat(shape = JsonFormat.Shape.STRING) long value) {
		}
		assertThat(Codecs.text(Codecs.of(Id.class, Usage.STATE).write(new Id(5)))).isEqualTo("{'value':'5'}");
	}

	record Formatted(@JsonFormat(pattern = "yyyy-MM-dd", timezone = "GMT+8") Date date,
			@JsonFormat(shape = JsonFormat.Shape.STRING, pattern = "dd.MM.yyyy") LocalDate day,
			@JsonFormat(pattern = "yyyy-MM-dd HH:mm") LocalDateTime time,
			@JsonFormat(pattern = "yyyy-MM-dd HH:mm", timezone = "GMT+8") Instant instant,
			@JsonFormat(pattern = "HH'h'mm") List<LocalTime> hours, @JsonFormat(pattern = "MM/yyyy") YearMonth month) {
	}

	record Plain(Date date, LocalDate day, LocalDateTime time, Instant instant, List<LocalTime> hours,
			YearMonth month) {
	}

}
