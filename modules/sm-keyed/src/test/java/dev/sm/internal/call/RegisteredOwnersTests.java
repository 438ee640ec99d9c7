package dev.sm.internal.call;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.UnknownShardException;
import dev.sm.coordination.Keys;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.LoadTrackingSettings;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.ShardLookup;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/** Which calls fail immediately, because waiting for an owner would be in vain. */
@Timeout(60)
class RegisteredOwnersTests {

	private static final String SERVICE = "devices";

	private static final Duration LONG = Duration.ofMinutes(1);

	private final LocalCoordinationStore store = LocalCoordinationStore.shared(UUID.randomUUID().toString());

	private final ExecutorService threads = Executors.newCachedThreadPool();

	private final ShardingRuntime runtime = new ShardingRuntime(this.store, participant(), List.of(service()),
			this.threads);

	private final Owners owners = new RegisteredOwners(this.runtime, null);

	@BeforeEach
	void start() {
		this.runtime.register(SERVICE, new Devices());
		this.runtime.start(null);
		this.runtime.awaitReady(LONG);
		this.runtime.manager(SERVICE).refresh();
		await().until(() -> new ShardLookup(this.runtime).owns(SERVICE, "online"));
	}

	@AfterEach
	void stop() {
		this.runtime.close();
		this.store.close();
		this.threads.shutdown();
	}

	@Test
	void callForAHealthyShardMayWait() {
		assertThatNoException().isThrownBy(() -> this.owners.checkOwnerExpected(SERVICE, "online"));
		assertThatNoException().isThrownBy(() -> this.owners.checkWorthRetrying(SERVICE, "online"));
	}

	@Test
	void callForAShardThatDoesNotExistFails() {
		await().until(() -> !new ShardLookup(this.runtime).mayExistBlocking(SERVICE, "attic"));
		assertThatExceptionOfType(UnknownShardException.class)
			.isThrownBy(() -> this.owners.checkOwnerExpected(SERVICE, "attic"));
		assertThatExceptionOfType(UnknownShardException.class)
			.isThrownBy(() -> this.owners.checkWorthRetrying(SERVICE, "attic"));
	}

	@Test
	void callForAShardWhoseAddFailsIsNotWorthRepeating() {
		await().untilAsserted(() -> assertThatExceptionOfType(OwnerUnavailableException.class)
			.isThrownBy(() -> this.owners.checkWorthRetrying(SERVICE, "offline"))
			.withMessageContaining("its add fails with IllegalStateException"));
	}

	@Test
	void lastInstanceExpectsNoOwnerWhileItStops() {
		this.runtime.handOff(LONG);
		await().untilAsserted(() -> assertThatExceptionOfType(OwnerUnavailableException.class)
			.isThrownBy(() -> this.owners.checkOwnerExpected(SERVICE, "online"))
			.withMessageContaining("no other one takes over"));
	}

	private static OwnershipSettings participant() {
		return new OwnershipSettings("/sm", "", Application.named("shop"), "a", null, "", 1, null, Set.of(), true, LONG,
				LONG);
	}

	private static ServiceSettings service() {
		return new ServiceSettings(SERVICE, 0, false, OwnershipMode.EXCLUSIVE, LONG, DropTimeoutPolicy.FENCE, null, 0,
				Duration.ZERO, false, new LoadTrackingSettings(LONG, LONG, LONG, false), Keys.MAX_VALUE_BYTES);
	}

	private static final class Devices implements ShardCallback {

		@Override
		public Collection<ShardSpec> shards() {
			return List.of(ShardSpec.of("online"), ShardSpec.of("offline"));
		}

		@Override
		public void add(Shard shard) {
			Assert.state(shard.id().equals("online"), "the device does not answer");
		}

	}

}
