package dev.sm.internal.routing;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ServiceDescription.ShardInfo;
import org.jspecify.annotations.Nullable;

/**
 * Directory of the participants and the shards in one description of a service.
 * Immutable.
 */
public final class Directory {

	private final ServiceDescription description;

	private final Map<String, Optional<URI>> addresses = new HashMap<>();

	private final Map<String, List<String>> standbys = new HashMap<>();

	public Directory(ServiceDescription description) {
		this.description = description;
		for (ParticipantInfo participant : description.participants()) {
			this.addresses.put(participant.id(), parse(participant.address()));
		}
		for (ShardInfo shard : description.shards()) {
			this.standbys.put(shard.id(), shard.standbys());
		}
	}

	@SuppressWarnings("ReferenceEquality") // equals would compare every shard
	public boolean isOf(ServiceDescription description) {
		return this.description == description;
	}

	/** Whether a shard exists, or none is known yet. */
	public boolean mayHave(String shardId) {
		return this.standbys.isEmpty() || this.standbys.containsKey(shardId);
	}

	boolean isLive(String participantId) {
		return this.addresses.containsKey(participantId);
	}

	@Nullable URI address(String participantId) {
		return this.addresses.getOrDefault(participantId, Optional.empty()).orElse(null);
	}

	List<String> standbys(String shardId) {
		return this.standbys.getOrDefault(shardId, List.of());
	}

	/** An address comes from another instance, so it may be invalid. */
	private static Optional<URI> parse(@Nullable String address) {
		try {
			return (address != null) ? Optional.of(new URI(address)) : Optional.empty();
		}
		catch (URISyntaxException ex) {
			return Optional.empty();
		}
	}

}
