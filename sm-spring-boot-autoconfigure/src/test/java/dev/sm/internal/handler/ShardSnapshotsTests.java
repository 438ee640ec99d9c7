package dev.sm.internal.handler;

import java.io.InputStream;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.state.ShardStates;
import dev.sm.internal.state.StateRepository;
import dev.sm.internal.state.StateStore;
import dev.sm.internal.state.keyed.KeyedEntries;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

@Timeout(60)
class ShardSnapshotsTests {

	// https://github.com/akka/akka-core/issues/30120
	@Test
	void handoffDoesNotWaitForAStateStoreThatHangs() throws Exception {
		CompletableFuture<Boolean> saving = new CompletableFuture<>();
		CompletableFuture<Boolean> saved = new CompletableFuture<>();
		StateStore store = new StateStore() {

			@Override
			public void put(Shard shard, InputStream state) {
				saving.complete(true);
				saved.join();
			}

			@Override
			public @Nullable InputStream get(Shard shard) {
				return null;
			}

		};
		ShardSnapshots snapshots = new ShardSnapshots(TestShard.held("7"), (target) -> false, new KeyedEntries(),
				() -> false,
				new ShardStates(HttpClient::newHttpClient, new StateRepository(() -> store, Duration.ofMinutes(1))));
		try (SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler()) {
			snapshots.start(scheduler);
			saving.get();
			assertTimeoutPreemptively(Duration.ofSeconds(20), () -> {
				snapshots.offer(true);
				snapshots.stop();
			});
		}
		finally {
			saved.complete(true);
		}
	}

}
