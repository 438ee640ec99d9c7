package dev.sm.internal.json;

import java.beans.ConstructorProperties;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.sm.internal.json.ValueCodec.Usage;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** The classes have the constructors and methods that Lombok writes. */
class LombokDefaultsTests {

	@Test
	void anAbsentFieldGetsItsDefault() {
		Account account = Codecs.read("{}", Account.class, Usage.STATE);
		assertThat(account).extracting("owner", "limit", "tier").containsExactly(null, 100, "basic");
	}

	@Test
	void anInitializerAlsoCountsBesideConstructorProperties() {
		assertThat(Codecs.read("{}", Card.class, Usage.STATE).limit).isEqualTo(100);
		assertThat(Codecs.copy(new Card(0), Usage.STATE).limit).isZero();
	}

	@Test
	void aStoredZeroOrNullStays() {
		Account account = Codecs.copy(new Account("Ada", 0, null), Usage.STATE);
		assertThat(account).extracting("owner", "limit", "tier").containsExactly("Ada", 0, null);
	}

	@Test
	void aZeroOrNullThatJsonIncludeHasLeftOutStays() {
		Sparse sparse = Codecs.read("{}", Sparse.class, Usage.STATE);
		assertThat(sparse).extracting("bonus", "limit", "tier").containsExactly(0, 100, null);
	}

	static final class Card {

		int limit = 100;

		Card() {
		}

		@ConstructorProperties("limit")
		Card(int limit) {
			this.limit = limit;
		}

	}

	static final class Account {

		final String owner;

		@JsonProperty("maximum")
		final int limit;

		final String tier;

		Account(String owner, int limit, String tier) {
			this.owner = owner;
			this.limit = limit;
			this.tier = tier;
		}

		static int $default$limit() {
			return 100;
		}

		static String $default$tier() {
			return "basic";
		}

	}

	@JsonInclude(Include.NON_NULL)
	static final class Sparse {

		@JsonInclude(Include.NON_DEFAULT)
		final int bonus;

		final int limit;

		final String tier;

		Sparse(int bonus, int limit, String tier) {
			this.bonus = bonus;
			this.limit = limit;
			this.tier = tier;
		}

		static int $default$bonus() {
			return 5;
		}

		static int $default$limit() {
			return 100;
		}

		static String $default$tier() {
			return "basic";
		}

	}

}
