package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

import dev.sm.cache.MigrationPhase;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.topology.PoolNames;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Driver that reads the phases of pools from the coordination store at startup. On the
 * first start, it writes the configured weights and placement. It retries while the store
 * does not respond, until the timeout of the startup.
 */
public final class InitialPhaseLoader {

	private static final Logger logger = LoggerFactory.getLogger(InitialPhaseLoader.class);

	private static final long PAUSE = 200_000_000;

	private final CoordinationStore store;

	private final String prefix;

	private final Duration timeout;

	private final long deadline;

	public InitialPhaseLoader(CoordinationStore store, String prefix, Duration timeout) {
		this.store = store;
		this.prefix = prefix;
		this.timeout = timeout;
		this.deadline = System.nanoTime() + timeout.toNanos();
	}

	/**
	 * Returns the phase that a pool starts in.
	 * @throws InvalidPoolException if the stored phase or placement does not permit the
	 * start
	 * @throws CoordinationException if the store did not respond in time
	 */
	public Start phase(PoolSettings settings) {
		PoolNames names = PoolNames.of(this.prefix, settings.name());
		Entry entry = stored(settings, names);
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
		Entry stored = repeat(settings.name(), () -> {
			Entry entry = await(this.store.get(names.placement()));
			if (entry == null) {
				await(this.store.commit(
						Transaction.builder().ifAbsent(names.placement()).put(names.placement(), configured).build()));
			}
			return entry;
		});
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

	/** The first instance writes the weights, and all others read them. */
	private Entry stored(PoolSettings settings, PoolNames names) {
		return repeat(settings.name(), () -> {
			Entry phase = await(this.store.get(names.phase()));
			if (phase != null) {
				return phase;
			}
			Layout first = new Layout(InitialWeights.configured(settings));
			Transaction.Builder transaction = Transaction.builder()
				.ifAbsent(names.phase())

				.put(names.phase(), PhaseDocument.format(Phase.stable(Phase.FIRST, first)));

			await(this.store.commit(transaction.build()));
			return null;
		});
	}

	private Entry repeat(String pool, Attempt attempt) {
		Throwable last = null;
		while (true) {
			try {
				Entry entry = attempt.read();
				if (entry != null) {
					return entry;
				}
				last = null;
			}
			catch (ExecutionException ex) {
				last = ex.getCause();
			}
			catch (TimeoutException ex) {
				throw unanswered(pool, last);
			}
			pause(pool, last);
		}
	}

	private <T> @Nullable T await(CompletionStage<T> stage) throws ExecutionException, TimeoutException {
		try {
			return stage.toCompletableFuture().get(left(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new CoordinationException("interrupted while waiting for the weights of pools", ex);
		}
	}

	private void pause(String pool, @Nullable Throwable failure) {
		if (failure == null) {
			return;
		}
		if (left() <= PAUSE) {
			throw unanswered(pool, failure);
		}
		try {
			TimeUnit.NANOSECONDS.sleep(PAUSE);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new CoordinationException("interrupted while waiting for the weights of pools", ex);
		}
	}

	private long left() {
		return Math.max(0, this.deadline - System.nanoTime());
	}

	private CoordinationException unanswered(String pool, @Nullable Throwable failure) {
		return new CoordinationException("the store did not return the weights of pool '" + pool + "' within "
				+ this.timeout.toMillis() + "ms" + ((failure != null) ? ": " + failure.getMessage() : ""), failure);
	}

	/** Phase in which a pool starts. */
	public record Start(Phase phase, long revision) {

	}

	/** Attempt to read an entry, and to write it if it is absent. */
	private interface Attempt {

		@Nullable Entry read() throws ExecutionException, TimeoutException;

	}

}
