package dev.sm.internal.handler;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

class ShardIdsMethodTests {

	/** An empty list would remove all shards. */
	@Test
	void nullIsAFailureAndNotAnEmptyList() {
		assertThatIllegalStateException().isThrownBy(() -> shardsFrom(null))
			.withMessageContaining("must not return null");
	}

	@Test
	void resultsThatAreNoIdsAreSkippedAndTheOthersKept() throws Exception {
		assertThat(shardsFrom(Stream.of("a", null, "", new Object(), Map.of("id", 1), 7, ShardSpec.of("b"))))
			.extracting(ShardSpec::id)
			.containsExactly("a", "7", "b");
	}

	@Test
	void streamThatFailsIsClosedAndYieldsNoList() {
		AtomicBoolean closed = new AtomicBoolean();
		Stream<Object> rows = Stream.generate(() -> {
			throw new IllegalStateException("connection lost");
		});
		assertThatIllegalStateException().isThrownBy(() -> shardsFrom(rows.onClose(() -> closed.set(true))))
			.withMessage("connection lost");
		assertThat(closed).isTrue();
	}

	private static Collection<ShardSpec> shardsFrom(Stream<Object> results) throws Exception {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerBeanDefinition("tenants", new RootBeanDefinition(Tenants.class, () -> new Tenants(results)));
		return ShardHandlers.of(beans, "orders").callbacks().get("orders").shards();
	}

	@ShardHandler
	record Tenants(Stream<Object> results) {

		@ShardIds
		Stream<Object> ids() {
			return this.results;
		}

	}

}
