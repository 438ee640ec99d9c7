package dev.sm.manager;

import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * The shards of a service and the instances that can own them, as last known to one
 * instance. {@link ShardManager} explains the terms. Immutable.
 *
 * @param service the name of the service
 * @param generation a number that grows whenever the owners of the shards change
 * @param controller the participant that currently computes the assignment, or {@code
 * null} if there is none
 * @param participants the participants, ordered by id
 * @param shards the shards, ordered by id (numbers by value)
 * @param fixedShards the number of fixed shards, or {@code null} while it is unknown
 */
public record ServiceDescription(String service, long generation, @Nullable String controller,
		List<ParticipantInfo> participants, List<ShardInfo> shards, @Nullable FixedShards fixedShards) {

	public ServiceDescription {
		participants = List.copyOf(participants);
		shards = List.copyOf(shards);
	}

	/**
	 * Creates a description without the number of fixed shards.
	 * @param service the name of the service
	 * @param generation a number that grows whenever the owners of the shards change
	 * @param controller the participant that computes the assignment, or {@code null}
	 * @param participants the participants
	 * @param shards the shards
	 */
	public ServiceDescription(String service, long generation, @Nullable String controller,
			List<ParticipantInfo> participants, List<ShardInfo> shards) {
		this(service, generation, controller, participants, shards, null);
	}

	/**
	 * Number of fixed shards, which keys are mapped to.
	 *
	 * @param count the number in force for all instances, whatever they are configured
	 * with
	 * @param waitsFor why the number differs from what some instances are configured
	 * with; {@code ""} if all agree
	 */
	public record FixedShards(int count, String waitsFor) {

	}

	/**
	 * Description of a participant.
	 *
	 * @param id identifies it
	 * @param address the address for requests to its shards, as a URI, or {@code null}
	 * @param zone the zone that it runs in, or {@code ""}
	 * @param weight its share relative to others
	 * @param state whether it takes shards
	 * @param load the sum of the loads that it reported
	 * @param shards the number of shards that it owns
	 * @param smVersion the version of sm that it runs, or {@code "unknown"}
	 * @param protocol the level of sm's protocol that it understands, or 0 if unknown
	 */
	public record ParticipantInfo(String id, @Nullable String address, String zone, double weight,
			ParticipantState state, double load, int shards, String smVersion, int protocol) {

	}

	/**
	 * Description of a shard.
	 *
	 * @param id identifies it
	 * @param owner the participant that owns it, or {@code null}
	 * @param epoch the {@linkplain dev.sm.shard.Shard#epoch() number of the ownership}; 0
	 * without an owner
	 * @param state whether it has an owner, and whether that is adding or dropping it
	 * @param load the load that its owner reported
	 * @param reason why it has this owner, or none; {@code ""} if there is no reason to
	 * show
	 */
	public record ShardInfo(String id, @Nullable String owner, long epoch, ShardState state, double load,
			String reason) {
	}

}
