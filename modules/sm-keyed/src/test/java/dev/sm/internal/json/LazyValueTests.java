package dev.sm.internal.json;

import java.util.Collection;
import java.util.HashSet;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.json.ValueMapper;
import org.hibernate.collection.spi.PersistentBag;
import org.hibernate.collection.spi.PersistentSet;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** Values with a collection that Hibernate has not loaded, and Jackson ignores. */
class LazyValueTests {

	private final ValueCodec codec = new ValueCodec(new ValueMapper(ValueMapper.builder().build()), Order.class,
			Usage.RESULT, "An order");

	@Test
	void theValueIsRefusedWithoutLoadingTheCollection() {
		Collection<String> lines = new PersistentBag<>() {

			@Override
			public int size() {
				throw new AssertionError("the lines were loaded");
			}

		};
		assertThatIllegalArgumentException().isThrownBy(() -> this.codec.copy(new Order(1, lines)))
			.withMessageContaining("at value.lines:");
	}

	@Test
	void aCollectionThatCannotBeLoadedIsNamed() {
		Invoice invoice = new Invoice();
		invoice.lines = new PersistentSet<>();
		ValueCodec invoices = new ValueCodec(new ValueMapper(ValueMapper.builder().build()), Invoice.class,
				Usage.RESULT, "An invoice");
		assertThatIllegalArgumentException().isThrownBy(() -> invoices.copy(invoice))
			.withMessageContaining("at value.lines:");
	}

	static class Invoice {

		@JsonIgnore
		Collection<String> lines = new HashSet<>();

	}

	record Order(int id, @JsonIgnore Collection<String> lines) {
	}

}
