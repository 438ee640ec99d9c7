package dev.sm.internal.operations.operator;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.cache.MigrationPlan;
import dev.sm.cache.MigrationStatus;
import dev.sm.event.MigrationPhase;
import org.jspecify.annotations.Nullable;

/**
 * A {@link MigrationStatus} as operators see it.
 */
@JsonInclude(JsonInclude.Include.ALWAYS)
public record MigrationView(MigrationPhase phase, @Nullable String mode, Map<String, Integer> from,
		Map<String, Integer> to, long moved, @Nullable Long remaining, double share, @Nullable String startedAt,
		@Nullable String problem, boolean aborting) {

	public static MigrationView of(MigrationStatus status) {
		String mode = (status.mode() != null) ? status.mode().name().toLowerCase(Locale.ROOT) : null;
		String startedAt = (status.startedAt() != null) ? status.startedAt().toString() : null;
		return new MigrationView(status.step(), mode, status.from(), status.to(), status.moved(), status.remaining(),
				status.share(), startedAt, status.problem(), status.aborting());
	}

	/**
	 * Returns a text that changes when a migration begins, is aborted or has ended, and
	 * not while it advances. It leaves out the empty nodes, which an instance may not
	 * know yet.
	 */
	public static String versionOf(MigrationStatus status) {
		Map<String, Integer> weights = new TreeMap<>(status.to());
		weights.values().removeIf((weight) -> weight == 0);
		return status.startedAt() + " " + status.aborting() + " " + weights;
	}

	/** A {@link MigrationPlan} whose unknown figures show as {@code null}. */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	record Plan(double share, @Nullable Long keys, @Nullable Long bytes, List<MigrationPlan.Move> moves,
			boolean needsOwnsAllKeys) {

		static Plan of(MigrationPlan plan, boolean needsOwnsAllKeys) {
			return new Plan(plan.share(), plan.keys(), plan.bytes(), plan.moves(), needsOwnsAllKeys);
		}

	}

}
