package dev.sm.internal.coordination.session;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

@Timeout(30)
class SharedSecretTests {

	private static final String KEY = "/sm/orders/secret";

	private final CoordinationStore store = LocalCoordinationStore.shared("secrets-" + System.identityHashCode(this));

	private final SharedSecret first = new SharedSecret(this.store, KEY, Duration.ofHours(1));

	private final SharedSecret second = new SharedSecret(this.store, KEY, Duration.ofHours(1));

	@AfterEach
	void close() {
		this.first.close();
		this.second.close();
		this.store.close();
	}

	@Test
	void allShareOne() {
		start();
		assertThat(this.first.secrets()).hasSize(3).isEqualTo(this.second.secrets());
		assertThat(this.first.secrets().get(0)).hasSizeGreaterThan(40);
	}

	@Test
	void instancesUnderstandEachOtherWhenTheStoreLosesItOrGoesBack() {
		start();
		String backup = this.store.list(KEY).toCompletableFuture().join().entries().get(0).value();
		String oldest = this.first.secrets().get(0);
		for (Transaction.Builder accident : List.of(Transaction.builder().delete(KEY),
				Transaction.builder().put(KEY, backup))) {
			List<String> before = this.first.secrets();
			this.store.commit(accident.build()).toCompletableFuture().join();
			Awaitility.await()
				.until(() -> !this.first.secrets().equals(before)
						&& this.first.secrets().equals(this.second.secrets()));
			assertThat(this.first.secrets()).contains(before.get(0));
			assertThat(before).contains(this.first.secrets().get(0));
		}
		assertThat(this.first.secrets()).doesNotContain(oldest);
	}

	@Test
	void aSecretExpires() {
		try (SharedSecret quick = new SharedSecret(this.store, KEY, Duration.ofMillis(50))) {
			start();
			List<String> before = this.first.secrets();
			quick.start();
			Awaitility.await().until(() -> Collections.disjoint(before, this.first.secrets()));
		}
	}

	@Test
	void theSecretsOfAnOldDumpAreNeverUsed() {
		String old = "x".repeat(40);
		this.store.commit(Transaction.builder().put(KEY, new SecretRing(1, old, old, old).text()).build())
			.toCompletableFuture()
			.join();
		start();
		assertThat(this.first.secrets()).doesNotContain(old);
	}

	@Test
	void whatIsNoSecretIsReplaced() {
		this.store.commit(Transaction.builder().put(KEY, "short").build()).toCompletableFuture().join();
		start();
		assertThat(this.first.secrets()).doesNotContain("short").isEqualTo(this.second.secrets());
	}

	private void start() {
		List.of(this.first, this.second).forEach(SharedSecret::start);
		Awaitility.await().until(() -> !this.first.secrets().isEmpty() && !this.second.secrets().isEmpty());
	}

}
