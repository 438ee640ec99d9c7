package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

import dev.sm.fixture.AwkwardIds;
import dev.sm.internal.handler.ShardRefreshTimer;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.Instances.Instance;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/**
 * Shards that are named all together: by a handler, or by {@link ShardManager#ensure}.
 */
@Timeout(60)
class NamedShardsTests {

	private final Instances instances = new Instances().with(TestSettings.service(Instances.SERVICE, 0));

	private final List<String> rows = new CopyOnWriteArrayList<>();

	private @Nullable RuntimeException failure;

	@AfterEach
	void close() {
		assertThat(this.instances.journal.violations()).isEmpty();
		this.instances.close();
	}

	@Test
	void everyIdWorksInEveryRequest() {
		List<String> ids = AwkwardIds.ALL;
		ShardManager one = this.instances.start("p1").manager();
		ShardManager two = this.instances.start("p2").manager();
		ids.forEach((id) -> one.add(ShardSpec.of(id)));
		eventually(() -> this.instances.settled(ids.size()));
		assertThat(two.assignment().owners()).containsOnlyKeys(ids);
		assertThat(two.describe().shards()).extracting(ShardInfo::id).containsExactlyInAnyOrderElementsOf(ids);
		for (String id : ids) {
			one.update(ShardSpec.builder(id).task(id).build());
			one.move(id, "p2");
		}
		eventually(() -> ids.stream()
			.allMatch((id) -> two.held(id).filter((shard) -> id.equals(shard.task())).isPresent()));
		assertThat(two.held()).extracting(Shard::id).containsExactlyInAnyOrderElementsOf(ids);
		ids.forEach(one::remove);
		eventually(() -> this.instances.settled(0));
	}

	@Test
	void handlerNamesAndRemovesEveryId() {
		Instance one = this.instances.start("p1", new Rows());
		this.rows.addAll(AwkwardIds.ALL);
		one.manager().refresh();
		eventually(() -> one.heldIds().equals(Set.copyOf(AwkwardIds.ALL)));
		this.rows.retainAll(List.of("a=2Fb"));
		one.manager().refresh();
		eventually(() -> one.heldIds().equals(Set.of("a=2Fb")));
	}

	@Test
	void shardsFollowTheHandler() {
		Instance one = this.instances.start("p1", new Rows());
		Instance two = this.instances.start("p2", new Rows());
		this.rows.addAll(List.of("a", "b", "c", "d"));
		two.manager().refresh();
		eventually(() -> this.instances.settled(4) && this.instances.counts().equals(List.of(2, 2)));
		this.rows.remove("b");
		this.rows.add("e");
		one.manager().refresh();
		eventually(() -> this.instances.settled(4) && this.instances.counts().equals(List.of(2, 2)));
		assertThat(one.manager().assignment().owners()).containsOnlyKeys("a", "c", "d", "e");
	}

	@Test
	void handlerThatFailsRemovesNothingAndAnEmptyResultRemovesAll() {
		Instance one = this.instances.start("p1", new Rows());
		this.rows.addAll(IntStream.range(0, 30).mapToObj(Integer::toString).toList());
		one.manager().refresh();
		this.rows.clear();
		this.failure = new IllegalStateException("no connection");
		assertThatExceptionOfType(ShardManagerException.class).isThrownBy(() -> one.manager().refresh())
			.withMessageContaining("no connection");
		eventually(() -> this.instances.settled(30));
		this.failure = null;
		one.manager().refresh();
		eventually(() -> this.instances.settled(0));
	}

	@ParameterizedTest(name = "the query fails: {0}")
	@ValueSource(booleans = { false, true })
	void storedShardsRunOnceTheFirstQueryHasEnded(boolean fails) {
		this.instances.with(TestSettings.withNamedShards(TestSettings.service(Instances.SERVICE, 0)));
		Instance one = this.instances.start("p1", new Rows());
		one.manager().add(ShardSpec.of("a"));
		this.rows.add("a");
		this.failure = fails ? new IllegalStateException("no connection") : null;
		assertThat(catchThrowable(one.manager()::refresh) != null).isEqualTo(fails);
		eventually(() -> this.instances.settled(1));
	}

	@Test
	void shardIsNotCalledUnknownWhileARefreshMayStillAddIt() {
		CountDownLatch query = new CountDownLatch(1);
		Instance one = this.instances.start("p1", new ShardCallback() {

			@Override
			public Collection<ShardSpec> shards() throws InterruptedException {
				query.await();
				return List.of(ShardSpec.of("a"));
			}

		});
		one.manager().add(ShardSpec.of("a"));
		ShardLookup lookup = new ShardLookup(one.runtime);
		eventually(() -> !lookup.mayExistBlocking(Instances.SERVICE, "b"));
		CompletableFuture<Void> refresh = CompletableFuture.runAsync(one.manager()::refresh);
		eventually(() -> lookup.mayExistBlocking(Instances.SERVICE, "b"));
		query.countDown();
		refresh.join();
		assertThat(lookup.mayExistBlocking(Instances.SERVICE, "b")).isFalse();
	}

	@Test
	void periodicResultThatComesAfterItsTimeoutIsStored() {
		Instance one = this.instances.start("p1", new ShardCallback() {

			@Override
			public Collection<ShardSpec> shards() {
				while (!Thread.currentThread().isInterrupted()) {
					LockSupport.park();
				}
				return IntStream.range(0, 200).mapToObj((id) -> ShardSpec.of("d" + id)).toList();
			}

		});
		eventually(() -> one.manager().controller().isPresent());
		try (ShardRefreshTimer timer = new ShardRefreshTimer(one.runtime, Instances.SERVICE, Duration.ofHours(1),
				Duration.ofMillis(1))) {
			timer.open();
			eventually(() -> this.instances.settled(200));
		}
	}

	@Test
	void everyInstanceMayEnsureTheSameShards() {
		Instance one = this.instances.start("p1");
		Instance two = this.instances.start("p2");
		List<ShardSpec> specs = IntStream.range(0, 200).mapToObj((id) -> ShardSpec.of("d" + id)).toList();
		one.manager().ensure(specs);
		two.manager().ensure(specs);
		eventually(() -> this.instances.settled(200));
		two.manager().ensure(List.of(ShardSpec.builder("d7").task("again").build(), ShardSpec.of("d8")));
		eventually(() -> this.instances.held().size() == 2 && task(one, two).equals("again"));
	}

	@Test
	void findsOneThatIsHeldByItsName() {
		Instance one = this.instances.start("p1");
		one.manager().ensure(List.of(ShardSpec.of("rack 1/a")));
		eventually(() -> one.manager().held("rack 1/a").isPresent());
		assertThat(one.manager().held("rack 1/a").map(Shard::id)).contains("rack 1/a");
		assertThat(one.manager().held("rack 2/a")).isEmpty();
	}

	@Test
	void instanceWithoutHandlerTakesPartOnceAsked() {
		Instance one = this.instances.start("p1", null);
		one.manager().ensure(List.of(ShardSpec.of("a")));
		one.manager().participate();
		one.manager().participate();
		eventually(() -> one.manager().held("a").isPresent());
	}

	private static void eventually(Callable<Boolean> condition) {
		Instances.eventually().until(condition);
	}

	private static String task(Instance... instances) {
		for (Instance instance : instances) {
			String task = instance.manager().held("d7").map(Shard::task).orElse(null);
			if (task != null) {
				return task;
			}
		}
		return "";
	}

	/** A handler that names a shard for each row. */
	private final class Rows implements ShardCallback {

		@Override
		public Collection<ShardSpec> shards() {
			if (NamedShardsTests.this.failure != null) {
				throw NamedShardsTests.this.failure;
			}
			return NamedShardsTests.this.rows.stream().map(ShardSpec::of).toList();
		}

	}

}
