package dev.sm.internal.json;

import java.util.Collection;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.sm.json.ValueMapper;
import org.hibernate.collection.spi.PersistentBag;
import org.hibernate.collection.spi.PersistentSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/** Values with a collection that Hibernate has not loaded, and Jackson ignores. */
@ExtendWith(OutputCaptureExtension.class)
class LazyValueTests {

	private final ValueCodec codec = new ValueCodec(new ValueMapper(ValueMapper.builder().build()), Order.class,
			"An order");

	@Test
	void theCollectionIsNamedAndNotLoaded(CapturedOutput output) {
		Collection<String> lines = new PersistentBag<>() {

			@Override
			public Object[] toArray() {
				throw new AssertionError("the lines were loaded");
			}

		};
		assertThat(this.codec.copy(new Order(1, lines)).value()).isEqualTo(new Order(1, null));
		assertThat(output).containsOnlyOnce("at value.lines,");
	}

	@Test
	void anEqualsThatReadsTheCollectionDoesNotFailTheCopy(CapturedOutput output) {
		assertThat(this.codec.copy(new Order(1, new PersistentSet<>())).value()).isEqualTo(new Order(1, null));
		assertThat(output).containsOnlyOnce("is not equal to its copy");
	}

	record Order(int id, @JsonIgnore Collection<String> lines) {
	}

}
