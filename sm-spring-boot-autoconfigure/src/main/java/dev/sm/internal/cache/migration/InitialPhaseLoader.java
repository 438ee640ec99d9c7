package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.cache.MigrationPhase;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.coordination.session.BlockingStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the phases of pools from the coordination store at startup. On the first start,
 * it writes the configured weights and placement. It retries while the store does not
 * respond, until the timeout of the startup.
 */
public final class InitialPhaseLoader {

	private static final Logger logger = LoggerFactory.getLogger(InitialPhaseLoader.class);

	private final BlockingStore store;

	private final String prefix;

	public InitialPhaseLoader(CoordinationStore store, String prefix, Duration timeout) {
		this.store = BlockingStore.retrying(store, timeout,
				(reason, cause) -> new CoordinationException("could not read the weights of pools: " + reason, cause));
		this.prefix = prefix;
	}

	/**
	 * Returns the phase that a pool starts in.
	 * @throws InvalidPoolException if the stored phase or placement does not permit the
	 * start
	 * @throws CoordinationException if the store did not respond in time
	 */
	public Start phase(PoolSettings settings) {
		PoolNames names = PoolNames.of(this.prefix, settings.name());
		Entry entry = getOrCreate(names.phase(),
				() -> PhaseDocument.format(Phase.stable(Phase.FIRST, new Layout(InitialWeights.configured(settings)))));
		Phase phase = parse(settings.name(), entry, PhaseDocument::parse, "phase");
		if (phase.step() == MigrationPhase.STABLE) {
			InitialWeights.of(settings, phase.to().weights()).warnings().forEach(logger::warn);
			warnOfAnother(settings, phase.to().apply(settings));
		}
		else {
			InitialWeights.refuseMissing(settings, phase.from().weights());
			InitialWeights.refuseMissing(settings, phase.to().weights());
		}
		checkPlacement(settings, names, phase.to().algorithm() != null);
		return new Start(phase, entry.revision());
	}

	private static void warnOfAnother(PoolSettings configured, PoolSettings stored) {
		if (!stored.equals(configured)) {
			logger.warn(
					"Pool '{}' ignores its configured continuum, because it has migrated to another one. Configure {} (was {})",
					stored.name(), describe(stored), describe(configured));
		}
	}

	private static String describe(PoolSettings settings) {
		return "continuum '" + settings.algorithm() + "', "
				+ ((settings.hash() != null) ? "hash '" + settings.hash() + "'" : "no hash") + ", hash-tag '"
				+ settings.hashTag() + "'";
	}

	private void checkPlacement(PoolSettings settings, PoolNames names, boolean migrated) {
		String configured = PlacementDocument.format(settings,
				settings.nodes().stream().map(NodeSettings::id).toList());
		Entry stored = getOrCreate(names.placement(), () -> configured);
		List<String> differences = PlacementDocument.differences(stored.value(), configured, migrated);
		if (!differences.isEmpty()) {
			throw new InvalidPoolException(settings.name(),
					"places keys differently than its nodes expect: " + String.join("; ", differences)
							+ ". Restore the old configuration, which is stored at '" + names.placement()
							+ "'. To change the continuum, start a migration");
		}
	}

	private static <T> T parse(String pool, Entry entry, Function<String, T> parser, String what) {
		try {
			return parser.apply(entry.value());
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidPoolException(pool,
					"the " + what + " stored as '" + entry.key() + "' cannot be read: " + ex.getMessage());
		}
	}

	/** The first instance writes the value, and all others read it. */
	private Entry getOrCreate(String key, Supplier<String> value) {
		Entry entry = this.store.get(key);
		while (entry == null) {
			this.store.commit(Transaction.builder().ifAbsent(key).put(key, value.get()).build());
			entry = this.store.get(key);
		}
		return entry;
	}

	/** Phase in which a pool starts. */
	public record Start(Phase phase, long revision) {

	}

}
