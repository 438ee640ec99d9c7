package dev.sm.internal.operations.endpoint;

import java.time.Instant;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.internal.operations.endpoint.ServiceView.ParticipantView;
import dev.sm.internal.operations.endpoint.ServiceView.ShardView;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.OperationResponseBody;

/**
 * Response with the owner of a key. Immutable.
 *
 * @param shard the shard that it belongs to
 * @param owner the participant that owns the shard, or {@code null}
 * @param address the address for requests to the shard, or {@code null}
 * @param since when the shard got its owner, or {@code null} if that was before this
 * instance started to watch
 * @param epoch the fencing token of its ownership
 * @param standbys the participants that keep a copy
 * @param reason why it has this owner, or none
 */
@JsonInclude(JsonInclude.Include.ALWAYS)
record KeyView(String key, String shard, @Nullable String owner, @Nullable String address, @Nullable Instant since,
		long epoch, String state, List<String> standbys, String reason) implements OperationResponseBody {

	static KeyView of(String key, String id, ServiceView service) {
		ShardView shard = service.shards().stream().filter((one) -> one.id().equals(id)).findFirst().orElseThrow();
		String address = service.participants()
			.stream()
			.filter((participant) -> participant.id().equals(shard.owner()))
			.findFirst()
			.map(ParticipantView::address)
			.orElse(null);
		return new KeyView(key, id, shard.owner(), address, shard.since(), shard.epoch(), shard.state(),
				shard.standbys(), shard.reason());
	}

}
