package dev.sm.internal.operations.endpoint;

import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.FixedShards;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.OperationResponseBody;

/**
 * Response with the state of a service. Immutable.
 *
 * @param controller the participant that computes the assignment, or {@code null}
 * @param outdated why this state may be outdated, or {@code null}
 * @param fixedShards the number of fixed shards in force, and why it differs from the
 * configured one
 */
@JsonInclude(JsonInclude.Include.ALWAYS)
record ServiceView(long generation, @Nullable String controller, @Nullable String outdated,
		List<ParticipantView> participants, List<ShardView> shards, int total,
		@JsonInclude(JsonInclude.Include.NON_NULL) @Nullable FixedShards fixedShards) implements OperationResponseBody {

	/** The maximum number of shards in one response. */
	static final int MAX_SHARDS = 1000;

	/** The state of a shard that may have changed since the store last responded. */
	private static final String UNKNOWN = "UNKNOWN";

	static ServiceView of(ShardManager manager, Knowledge knowledge, int offset, int limit) {
		ServiceDescription service = manager.describe();
		int total = service.shards().size();
		int from = Math.min(offset, total);
		List<ShardInfo> page = service.shards().subList(from, from + Math.min(limit, total - from));
		String outdated = knowledge.outdated();
		Set<String> held = (outdated != null)
				? manager.held().stream().map(Shard::id).collect(Collectors.toUnmodifiableSet()) : Set.of();
		return new ServiceView(service.generation(), (outdated != null) ? null : service.controller(), outdated,
				service.participants().stream().map((one) -> ParticipantView.of(one, outdated)).toList(),
				page.stream()
					.map((one) -> ShardView.of(one, knowledge.since().apply(service.service(), one.id()),
							held.contains(one.id()) ? null : outdated))
					.toList(),
				total, service.fixedShards());
	}

	/** Replaces values that are not finite, because JSON does not support them. */
	private static double finite(double load) {
		return Double.isFinite(load) ? load : 0;
	}

	/** Participant of the service. */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	record ParticipantView(String id, @Nullable String address, String zone, double weight, String state, double load,
			int shards) {

		private static ParticipantView of(ParticipantInfo info, @Nullable String outdated) {
			return new ParticipantView(info.id(), info.address(), info.zone(), info.weight(),
					(outdated != null) ? UNKNOWN : info.state().name(), finite(info.load()), info.shards());
		}

	}

	/**
	 * Shard of the service.
	 *
	 * @param since when it got its owner, or {@code null} if that was before this
	 * instance started to watch
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	record ShardView(String id, @Nullable String owner, @Nullable Instant since, long epoch, String state, double load,
			List<String> standbys, String reason) {

		static ShardView of(ShardInfo info, @Nullable Instant since, @Nullable String outdated) {
			return new ShardView(info.id(), info.owner(), since, info.epoch(),
					(outdated != null) ? UNKNOWN : info.state().name(), finite(info.load()), info.standbys(),
					(outdated != null) ? outdated : info.reason());
		}

	}

}
