package dev.sm.internal.peer;

import java.util.List;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.call.Instances;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.context.ConfigurableApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** A staging system that runs on a copy of the coordination store of production. */
@Tag("full")
@Timeout(60)
class CopiedStoreTests {

	@Test
	void aCopyOfTheStoreGivesNoAccessToTheOriginalsInstances() {
		try (Instances production = new Instances(); Instances staging = new Instances()) {
			ConfigurableApplicationContext original = production.start("a", List.of(Bank.class));
			original.getBean(Bank.class).pay("key");
			CoordinationStore store = original.getBean(CoordinationStore.class);
			await().until(() -> !list(store, production.prefix + "/shop/peers").isEmpty());
			for (Entry entry : list(store, production.prefix)) {
				store
					.commit(Transaction.builder()
						.put(entry.key().replace(production.prefix, staging.prefix), entry.value())
						.build())
					.toCompletableFuture()
					.join();
			}
			ConfigurableApplicationContext copy = staging.start("b", List.of(Bank.class),
					"sm.participant.enabled=false", "sm.calls.timeout=3s");
			assertThatExceptionOfType(OwnerUnavailableException.class)
				.isThrownBy(() -> copy.getBean(Bank.class).pay("key"))
				.withMessageContainingAll("the instance 'a'", "cannot be reached");
			assertThat(original.getBean(Bank.class).payments()).isEqualTo(1);
		}
	}

	private static List<Entry> list(CoordinationStore store, String prefix) {
		return store.list(prefix).toCompletableFuture().join().entries();
	}

	static class Bank {

		private int payments;

		void pay(@ShardKey String account) {
			this.payments++;
		}

		int payments() {
			return this.payments;
		}

	}

}
