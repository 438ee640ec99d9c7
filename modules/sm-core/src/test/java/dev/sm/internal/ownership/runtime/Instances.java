package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

import dev.sm.fixture.SwitchableStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.InterceptedCallback;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Call;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import dev.sm.shard.Shard;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * Several application instances in one JVM, with one store and one journal.
 */
final class Instances implements AutoCloseable {

	static final String SERVICE = "orders";

	private final String storeName = "test-" + UUID.randomUUID();

	private final LocalCoordinationStore anchor = LocalCoordinationStore.shared(this.storeName);

	private final ExecutorService executor = Executors.newCachedThreadPool((task) -> {
		Thread thread = new Thread(task, "handler");
		thread.setDaemon(true);
		return thread;
	});

	private final List<Instance> all = new ArrayList<>();

	final Journal journal = new Journal();

	private ServiceSettings service = TestSettings.service(SERVICE, 8);

	private Duration ttl = Duration.ofSeconds(5);

	Instances with(ServiceSettings service) {
		this.service = service;
		return this;
	}

	Instances withTtl(Duration ttl) {
		this.ttl = ttl;
		return this;
	}

	static ConditionFactory eventually() {
		return Awaitility.await().atMost(Duration.ofSeconds(20)).pollInterval(Duration.ofMillis(10));
	}

	Instance start(String id) {
		return start(id, ShardCallback.NONE);
	}

	Instance start(String id, @Nullable ShardCallback callback) {
		Instance instance = create(settings(id), callback);
		instance.runtime.start(null);
		instance.runtime.awaitReady(Duration.ofSeconds(20));
		return instance;
	}

	Instance create(OwnershipSettings settings, @Nullable ShardCallback callback) {
		Instance instance = new Instance(settings, callback);
		this.all.add(instance);
		return instance;
	}

	OwnershipSettings settings(String id) {
		return settings(id, Set.of());
	}

	OwnershipSettings settings(String id, Set<String> tags) {
		return new OwnershipSettings("/sm", "", Application.named("shop"), id, null, "", 1, null, tags, true, this.ttl,
				Duration.ofSeconds(5));
	}

	/**
	 * Who holds what at this instant, by what each participant says of itself.
	 * @return the shards that are held, by participant
	 */
	Map<String, Set<String>> held() {
		Map<String, Set<String>> held = new TreeMap<>();
		for (Instance instance : this.all) {
			Set<String> shards = new TreeSet<>();
			instance.manager().held().forEach((shard) -> shards.add(shard.id()));
			held.merge(instance.settings.participantId(), shards, (a, b) -> {
				a.addAll(b);
				return a;
			});
		}
		return held;
	}

	List<Integer> counts() {
		return held().values().stream().map(Set::size).sorted().toList();
	}

	/**
	 * Whether each shard is held once, and what the participants believe is the same.
	 * @param shards how many shards there are
	 * @return whether nothing is in progress
	 */
	boolean settled(int shards) {
		int held = counts().stream().mapToInt(Integer::intValue).sum();
		return held == shards && this.all.stream()
			.filter((instance) -> instance.runtime.status().valid())
			.allMatch((instance) -> instance.manager().describe().shards().size() == shards && instance.manager()
				.describe()
				.shards()
				.stream()
				.allMatch((shard) -> shard.state() == ShardState.HELD));
	}

	@Override
	public void close() {
		this.all.forEach((instance) -> instance.runtime.close());
		this.all.forEach((instance) -> instance.store.close());
		this.anchor.close();
		this.executor.shutdownNow();
	}

	/**
	 * One application instance.
	 */
	final class Instance {

		final OwnershipSettings settings;

		final SwitchableStore store = new SwitchableStore(LocalCoordinationStore.shared(Instances.this.storeName));

		final ShardingRuntime runtime;

		private Instance(OwnershipSettings settings, @Nullable ShardCallback callback) {
			this.settings = settings;
			this.runtime = new ShardingRuntime(this.store, settings, List.of(Instances.this.service),
					Instances.this.executor);
			if (callback != null) {
				ShardLifecycleInterceptor recorder = this::record;
				this.runtime.register(SERVICE, new InterceptedCallback(callback, List.of(recorder)));
			}
		}

		ShardManager manager() {
			return this.runtime.manager(SERVICE);
		}

		Shard shard(String id) {
			return manager().held().stream().filter((shard) -> shard.id().equals(id)).findFirst().orElseThrow();
		}

		Set<String> heldIds() {
			Set<String> ids = new TreeSet<>();
			manager().held().forEach((shard) -> ids.add(shard.id()));
			return ids;
		}

		/** Loses the store, as a crashed instance does, without closing its session. */
		void crash() {
			this.store.cut();
			this.runtime.close();
		}

		/**
		 * Writes the journal: a prepare when it begins, an add or drop when it is over.
		 */
		private void record(Event event, Shard shard, Call call) throws Exception {
			if (event == Event.PREPARE) {
				write("prepare", shard);
			}
			call.proceed();
			if (event == Event.ADD || event == Event.DROP) {
				write((event == Event.ADD) ? "add" : "drop", shard);
			}
		}

		private void write(String call, Shard shard) {
			Instances.this.journal.write(this.settings.participantId(), call, shard);
		}

	}

}
