package dev.sm.internal.json;

import java.util.List;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.sm.internal.json.ValueCodec.RenamedFieldException;
import dev.sm.internal.json.ValueCodec.Usage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** The rules for unknown fields hold in a class with {@code @JsonUnwrapped}. */
class UnwrappedFieldsTests {

	@ParameterizedTest
	@ValueSource(classes = { Customer.class, CustomerBean.class, Order.class })
	void aStateKeepsAnUnknownFieldAndARequestRefusesIt(Class<?> type) {
		String json = "{'name':'Ada','home_city':'Rome','home_zip':'00100'}";
		ValueCodec codec = Codecs.of(type, Usage.STATE);
		ValueCodec.Read read = codec.inspect(Codecs.bytes(json));
		assertThat(read.unread()).containsExactly("home_zip");
		assertThat(Codecs.text(codec.keepUnknownFields(Codecs.bytes(json), codec.copy(read.value()))))
			.contains("'name':'Ada'", "'home_city':'Rome'", "'home_zip':'00100'");
		assertThatIllegalArgumentException().isThrownBy(() -> Codecs.read(json, type, Usage.REQUEST))
			.withMessageContaining("'home_zip'");
	}

	@ParameterizedTest
	@ValueSource(classes = { Customer.class, CustomerBean.class, Order.class })
	void aRenamedFieldIsRefused(Class<?> type) {
		assertThatExceptionOfType(RenamedFieldException.class)
			.isThrownBy(() -> Codecs.read("{'name':'Ada','home_town':'Rome'}", type, Usage.RESULT));
	}

	@ParameterizedTest
	@ValueSource(classes = { Customer.class, CustomerBean.class, Order.class })
	void aRequestMayHaveAnEmptyFieldAndOneThatWasRemovedOnPurpose(Class<?> type) {
		for (String extra : List.of("", ",'home_zip':null", ",'home_fax':'1'")) {
			Object value = Codecs.read("{'name':'Ada','home_city':'Rome'" + extra + "}", type, Usage.REQUEST);
			assertThat(Codecs.text(Codecs.of(type, Usage.REQUEST).write(value))).contains("Ada", "Rome");
		}
	}

	@Test
	void anAliasIsNoRename() {
		assertThat(Codecs.read("{'title':'Ada','home_city':'Rome','points':1}", Customer.class, Usage.RESULT))
			.isEqualTo(new Customer("Ada", new Address("Rome")));
	}

	@Test
	void anUnknownFieldIsAlsoSeenIfTheAnnotationHasNoEffect() {
		assertThat(
				Codecs.of(Tag.class, Usage.STATE).inspect(Codecs.bytes("{'color':'red','id':1,'text':'a'}")).unread())
			.containsExactly("color");
	}

	@Test
	void theFieldsOfOneUnwrappedObjectAreNotUnknownToAnother() {
		record Invoice(@JsonUnwrapped Customer customer, @JsonUnwrapped(prefix = "to_") Address address) {
		}
		Invoice invoice = new Invoice(new Customer("Ada", new Address("Rome")), new Address("Oslo"));
		ValueCodec codec = Codecs.of(Invoice.class, Usage.REQUEST);
		assertThat(codec.read(codec.copy(invoice).json())).isEqualTo(invoice);
	}

	@JsonIgnoreProperties("fax")
	record Address(String city) {
	}

	record Customer(@JsonAlias("title") String name, @JsonUnwrapped(prefix = "home_") Address home) {
	}

	record Order(@JsonUnwrapped Customer customer) {
	}

	static class Tag {

		final int id;

		@JsonUnwrapped
		String text;

		Tag(int id) {
			this.id = id;
		}

	}

	static class CustomerBean {

		String name;

		@JsonUnwrapped(prefix = "home_")
		Address home;

	}

}
