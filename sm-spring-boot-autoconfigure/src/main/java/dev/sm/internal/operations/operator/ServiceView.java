package dev.sm.internal.operations.operator;

import java.time.Instant;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.manager.ServiceDescription.FixedShards;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import org.jspecify.annotations.Nullable;

/**
 * The state of a service, with a page of its shards.
 *
 * @param controller the participant that computes the assignment, or {@code null}
 * @param outdated why this state may be outdated, or {@code null}
 * @param fixedShards the number of fixed shards in force, and why it differs from the
 * configured one
 */
@JsonInclude(JsonInclude.Include.ALWAYS)
public record ServiceView(long generation, @Nullable String controller, @Nullable String outdated,
		List<ParticipantView> participants, List<ShardView> shards, int total,
		@JsonInclude(JsonInclude.Include.NON_NULL) @Nullable FixedShards fixedShards) {

	/** The maximum number of shards in one response. */
	static final int MAX_SHARDS = 1000;

	/** The state of a shard that may have changed since the store last responded. */
	private static final String UNKNOWN = "UNKNOWN";

	/** Replaces values that are not finite, because JSON does not support them. */
	private static double finite(double load) {
		return Double.isFinite(load) ? load : 0;
	}

	@JsonInclude(JsonInclude.Include.ALWAYS)
	public record ParticipantView(String id, @Nullable String address, String zone, double weight, String state,
			double load, int shards, String smVersion, int protocol) {

		static ParticipantView of(ParticipantInfo info, @Nullable String outdated) {
			return new ParticipantView(info.id(), info.address(), info.zone(), info.weight(),
					(outdated != null) ? UNKNOWN : info.state().name(), finite(info.load()), info.shards(),
					info.smVersion(), info.protocol());
		}

	}

	/**
	 * A shard, whose state is {@code UNKNOWN} while the view is outdated.
	 *
	 * @param since when it got its owner, or {@code null} if that was before this
	 * instance started to watch
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	public record ShardView(String id, @Nullable String owner, @Nullable Instant since, long epoch, String state,
			double load, String reason) {

		static ShardView of(ShardInfo info, @Nullable Instant since, @Nullable String outdated) {
			String state = (outdated != null) ? UNKNOWN : info.state().name();
			String reason = (outdated != null) ? outdated : info.reason();
			return new ShardView(info.id(), info.owner(), since, info.epoch(), state, finite(info.load()), reason);
		}

	}

}
