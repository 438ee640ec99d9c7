package dev.sm.internal.json;

import java.time.Duration;
import java.util.Map;

import dev.sm.internal.json.ValueCodec.Usage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * An operator's edit is stored as it was typed, or is rejected with its cause.
 */
class EditCheckTests {

	private static final String VALID = "{'seats':1,'vip':true,'tier':'GOLD','floor':1,'price':2.0,'hold':'PT1M','extras':{}}";

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
			,'extras':{}  | ~~                       | Add the field value.extras
			'vip':true    | 'vip':3                  | boolean at value.vip
			'seats':1     | 'seats':''               | number at value.seats
			'tier':'GOLD' | 'tier':1                 | string at value.tier
			'tier':'GOLD' | 'tier':'1'               | would store "GOLD" at value.tier
			'floor':1     | 'floor':200              | would store -56 at value.floor
			'price':2.0   | 'price':9007199254740993 | at value.price
			'seats':1     | 'seats':5,'seats':1      | two fields with the same name, near line 1
			""")
	void nothingIsConvertedSilently(String part, String typed, String cause) {
		assertThatIllegalArgumentException().isThrownBy(() -> edit(VALID.replace(part, typed)))
			.withMessageContaining(cause);
	}

	@Test
	void anotherSpellingOfTheSameValueIsAccepted() {
		assertThat(edit(VALID.replace("2.0", "2").replace("PT1M", "PT60S"))).isEqualTo(VALID);
	}

	@Test
	void aSyntaxErrorHasItsLineAndItsColumnInCharacters() {
		assertThatIllegalArgumentException().isThrownBy(() -> edit("{\n'extras':{'\u20ac':1 'b':2}}"))
			.withMessageContaining("line 2, column 17");
	}

	private static String edit(String json) {
		return Codecs.text(Codecs.of(Booking.class, Usage.STATE).edit(json.replace('\'', '"'), null));
	}

	enum Tier {

		PLAIN, GOLD

	}

	record Booking(int seats, boolean vip, Tier tier, byte floor, double price, Duration hold,
			Map<String, Integer> extras) {
	}

}
