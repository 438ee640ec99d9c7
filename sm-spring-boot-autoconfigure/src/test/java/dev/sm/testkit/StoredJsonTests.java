package dev.sm.testkit;

import java.util.List;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import org.junit.jupiter.api.Test;

import org.springframework.core.ParameterizedTypeReference;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class StoredJsonTests {

	// tag::test[]
	@Test
	void accountsOfTheFirstReleaseAreStillRead() {
		Account account = new StoredJson().read("""
				{"balance": 100, "referrer": "search"}""", Account.class);
		assertThat(account.cents()).isEqualTo(100);
	}
	// end::test[]

	@Test
	void aGenericTypeIsRead() {
		assertThat(new StoredJson().read("[{\"balance\":1}]", new ParameterizedTypeReference<List<Account>>() {
		})).containsExactly(new Account(1));
	}

	@Test
	void aRenamedOrUnreadFieldFailsTheTest() {
		assertThatExceptionOfType(AssertionError.class)
			.isThrownBy(() -> new StoredJson().read("{\"credit\":1}", Account.class))
			.withMessageContaining("@JsonProperty(\"credit\")");
		assertThatExceptionOfType(AssertionError.class)
			.isThrownBy(() -> new StoredJson().read("{\"balance\":1,\"points\":5}", Account.class))
			.withMessageContaining("[points]");
	}

	@JsonIgnoreProperties("referrer")
	record Account(@JsonProperty("balance") long cents) {
	}

}
