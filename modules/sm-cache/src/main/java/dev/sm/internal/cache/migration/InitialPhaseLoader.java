package dev.sm.internal.cache.migration;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.RecordContent;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the phase in which a sharded pool starts, and fails the start if the
 * configuration would look for keys in the wrong places. The phase comes from the
 * coordination store, or from the records on the nodes if the store is behind them. If
 * neither has one, the pool is new, and its configured weights and placement are stored.
 * <p>
 * It blocks the starting thread, and retries while the store does not respond, until the
 * timeout of the start.
 */
public final class InitialPhaseLoader {

	private static final Logger logger = LoggerFactory.getLogger(InitialPhaseLoader.class);

	/**
	 * How long the start waits for the nodes. The record of a slower node is checked
	 * later, when its connection is admitted.
	 */
	private static final Duration NODE_TIMEOUT = Duration.ofSeconds(3);

	/**
	 * A request that times out faster than this only reports an earlier failure again, so
	 * it is not retried.
	 */
	private static final Duration MIN_ATTEMPT_TIME = Duration.ofMillis(10);

	private final CoordinationStore coordination;

	private final String prefix;

	private final Duration timeout;

	private final @Nullable String application;

	/**
	 * @param application the name of this application, or {@code null} if no other
	 * process uses the store. Then nothing migrates, and the nodes are not asked
	 */
	public InitialPhaseLoader(CoordinationStore store, String prefix, Duration timeout, @Nullable String application) {
		this.coordination = store;
		this.prefix = prefix;
		this.timeout = timeout;
		this.application = application;
	}

	/**
	 * Returns the phase that a pool starts in.
	 * @throws InvalidPoolException if the stored phase or placement does not permit the
	 * start
	 * @throws CoordinationException if the store did not respond in time
	 */
	public Start load(PoolSettings settings, List<PoolNode> nodes, MigrationRuntime.Guard guard) {
		PoolNames names = PoolNames.of(this.prefix, settings);
		// Read the creator before the records, because it is written after them. In the
		// other order, a pool that is being created could seem to be on other nodes.
		Entry creator = store().get(names.application());
		Map<PoolNode, Map<String, NodeRecord>> found = (this.application != null) ? readRecords(nodes) : Map.of();
		Map<String, NodeRecord> all = new HashMap<>();
		List<NodeRecord> own = new ArrayList<>(guard.endEarlyAdmission());
		found.values().forEach((records) -> {
			all.putAll(records);
			if (records.containsKey(names.encoded())) {
				own.add(records.get(names.encoded()));
			}
		});
		if (creator != null && own.isEmpty() && found.size() == nodes.size()) {
			checkApplication(settings, names, creator.value());
		}
		own.removeIf((record) -> this.application == null || NodeRecords.phase(record) == null);
		NodeRecord record = own.stream().max(Comparator.naturalOrder()).orElse(null);
		Entry entry = readOrRestorePhase(settings, names, (record != null) ? NodeRecords.phase(record) : null);
		Phase phase = parse(settings, entry);
		if (phase.step() == MigrationPhase.STABLE) {
			InitialWeights.of(settings, phase.to().weights()).warnings().forEach(logger::warn);
			warnIfContinuumDiffers(settings, phase.to().apply(settings));
		}
		else {
			InitialWeights.requireNodes(settings, phase.from().weights());
			InitialWeights.requireNodes(settings, phase.to().weights());
		}
		checkPlacement(settings, names, phase.to().algorithm() != null, record);
		register(settings, names, phase, found.keySet());
		return new Start(phase, entry.revision(),
				new NestedPools(all, settings.placement().keyPrefix().getBytes(StandardCharsets.UTF_8)));
	}

	private BlockingStore store() {
		return BlockingStore.retrying(this.coordination, this.timeout,
				(reason, cause) -> new CoordinationException("could not read the weights of pools: " + reason, cause));
	}

	/** Returns the records of the nodes that respond. */
	private static Map<PoolNode, Map<String, NodeRecord>> readRecords(List<PoolNode> nodes) {
		Map<PoolNode, Map<String, NodeRecord>> found = new ConcurrentHashMap<>();
		long deadlineNanos = System.nanoTime() + NODE_TIMEOUT.toNanos();
		Futures.await(
				Futures.each(nodes,
						(node) -> readRecords(node, deadlineNanos).thenAccept((all) -> found.put(node, all))),
				NODE_TIMEOUT);
		return Map.copyOf(found);
	}

	/**
	 * Reads the records of a node, and retries after a timeout. The first connection of a
	 * process can take longer than the pool's timeout.
	 */
	private static CompletableFuture<Map<String, NodeRecord>> readRecords(PoolNode node, long deadlineNanos) {
		long sentAtNanos = System.nanoTime();
		return node.send(new MigrationCommand.ListRecords(), null).exceptionallyCompose((failure) -> {
			boolean timedOut = Futures.unwrap(failure).getCause() instanceof TimeoutException;
			return (timedOut && System.nanoTime() - deadlineNanos < 0
					&& System.nanoTime() - sentAtNanos > MIN_ATTEMPT_TIME.toNanos()) ? readRecords(node, deadlineNanos)
							: CompletableFuture.failedFuture(failure);
		});
	}

	/**
	 * Fails if another application has created a pool of this name on other nodes. Both
	 * would share one phase, but a migration would move the keys of only one of them.
	 */
	private void checkApplication(PoolSettings settings, PoolNames names, String creator) {
		if (!creator.strip().equals(this.application) && !settings.nodes().stream().allMatch(NodeSettings::isPrivate)) {
			throw new InvalidPoolException(settings.name(),
					"application '" + creator + "' has a pool with this name and key prefix on other nodes. Both would"
							+ " use the weights at '" + names.root() + "'. Set another 'key-prefix', pool name or"
							+ " 'sm.coordination.prefix'",
					"Set 'sm.cache.pools." + settings.name() + ".key-prefix' or 'sm.coordination.prefix'.");
		}
	}

	/** Returns the stored phase, after writing it if the store lacks it or is behind. */
	private Entry readOrRestorePhase(PoolSettings settings, PoolNames names, @Nullable Phase recorded) {
		BlockingStore store = store();
		Entry entry = store.get(names.phase());
		while (entry == null || (recorded != null && parse(settings, entry).isBehind(recorded))) {
			Phase phase = (recorded != null) ? recorded
					: Phase.stable(Phase.FIRST_ID, new Layout(InitialWeights.configured(settings)));
			store.commit(Transaction.builder()
				.ifUnchanged(names.phase(), (entry != null) ? entry.revision() : 0)
				.put(names.phase(), PhaseDocument.format(phase))
				.build());
			entry = store.get(names.phase());
		}
		return entry;
	}

	/**
	 * Writes the record of a stable pool to its nodes, and then stores which application
	 * has created it. The record must exist before the first key, or another pool on
	 * these nodes could take this pool's keys for its own, and move or delete them.
	 */
	private void register(PoolSettings settings, PoolNames names, Phase phase, Set<PoolNode> nodes) {
		String name = this.application;
		if (name == null || phase.step() != MigrationPhase.STABLE) {
			return;
		}
		CompletableFuture<Void> raised = Futures.each(nodes, (node) -> node
			.send(new MigrationCommand.RaiseRecord(names.encoded(), NodeRecords.of(settings, node.id(), phase)), null));
		if (Futures.await(raised, NODE_TIMEOUT) && !nodes.isEmpty()) {
			getOrCreate(names.application(), () -> name);
		}
	}

	private static void warnIfContinuumDiffers(PoolSettings configured, PoolSettings stored) {
		if (!stored.equals(configured)) {
			logger.warn(
					"Pool '{}' ignores its configured continuum, because it has migrated to another one. Configure {} (was {})",
					stored.name(), describe(stored), describe(configured));
		}
	}

	private static String describe(PoolSettings settings) {
		return "continuum '" + settings.placement().algorithm() + "', "
				+ ((settings.placement().hash() != null) ? "hash '" + settings.placement().hash() + "'" : "no hash")
				+ ", hash-tag '" + settings.placement().hashTag() + "'";
	}

	/**
	 * Fails if the configured placement differs from the stored one. If none is stored
	 * yet, it stores the configured one.
	 * <p>
	 * Guarantee C1: instances with different placements would store the same key on
	 * different nodes.
	 */
	private void checkPlacement(PoolSettings settings, PoolNames names, boolean migrated, @Nullable NodeRecord record) {
		String configured = PlacementDocument.format(settings,
				settings.nodes().stream().map(NodeSettings::id).toList());
		Entry stored = getOrCreate(names.placement(), () -> {
			if (record != null) {
				checkRecord(settings, names, record);
			}
			return configured;
		});
		List<String> differences = PlacementDocument.differences(stored.value(), configured, migrated);
		if (!differences.isEmpty()) {
			throw new InvalidPoolException(settings.name(),
					"places keys differently than its nodes expect: " + String.join("; ", differences)
							+ ". Restore the old configuration, which is stored at '" + names.placement()
							+ "'. To change the continuum, start a migration");
		}
	}

	/**
	 * Compares the configured placement with the fingerprint in a node's record. If the
	 * store has lost its data, only the nodes still know how the keys were placed.
	 */
	private static void checkRecord(PoolSettings settings, PoolNames names, NodeRecord record) {
		Phase phase = Objects.requireNonNull(NodeRecords.phase(record));
		RecordContent content = RecordContent.of(record);
		for (NodeSettings node : settings.nodes()) {
			RecordContent expected = RecordContent.of(NodeRecords.of(settings, node.id(), phase));
			if (expected.node().equals(content.node()) && !expected.fingerprint().equals(content.fingerprint())) {
				throw new InvalidPoolException(settings.name(),
						"places keys differently than its nodes expect: its continuum, hash, hash-tag, or a label or"
								+ " index has changed. Restore the old configuration, or delete the record '"
								+ names.encoded() + "' from the hash 'sm:node' or the table 'sm_record' of all nodes");
			}
		}
	}

	private static Phase parse(PoolSettings settings, Entry entry) {
		try {
			return PhaseDocument.parse(entry.value());
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidPoolException(settings.name(),
					"the phase stored as '" + entry.key() + "' cannot be read: " + ex.getMessage());
		}
	}

	/**
	 * Returns an entry, and creates it if it is absent. Of several instances that start
	 * together, one writes its value, and all return that value.
	 */
	private Entry getOrCreate(String key, Supplier<String> value) {
		BlockingStore store = store();
		Entry entry = store.get(key);
		while (entry == null) {
			store.commit(Transaction.builder().ifAbsent(key).put(key, value.get()).build());
			entry = store.get(key);
		}
		return entry;
	}

	/**
	 * What a pool starts with.
	 *
	 * @param revision the revision of the phase's document
	 * @param nested the other pools whose key prefixes begin with this pool's
	 */
	public record Start(Phase phase, long revision, NestedPools nested) {

	}

}
