package dev.sm.testkit;

import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Supplier;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.runtime.RefreshAfterCommit;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.Assignment;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;

/**
 * The shard manager of one simulated participant. It reports the shards that the
 * participant holds and knows, and its requests reach the simulated store immediately.
 */
final class ParticipantManager implements ShardManager {

	private final String service;

	private final Supplier<SimulatedParticipant> participant;

	private final ShardManager wishes;

	/**
	 * Creates a manager.
	 * @param wishes takes the wishes for its service
	 * @param participant the participant; {@code null} while it is being made
	 */
	ParticipantManager(ShardManager wishes, Supplier<SimulatedParticipant> participant) {
		this.service = wishes.service();
		this.participant = participant;
		this.wishes = wishes;
	}

	@Override
	public String service() {
		return this.service;
	}

	@Override
	public Set<Shard> held() {
		Set<Shard> held = new LinkedHashSet<>();
		if (this.participant.get() != null) {
			this.participant.get()
				.given(this.service)
				.stream()
				.filter((shard) -> ManagedShard.of(shard).isValid())
				.forEach(held::add);
		}
		return held;
	}

	@Override
	public Assignment assignment() {
		return (this.participant.get() != null) ? this.participant.get().machine(this.service).snapshot().assignment()
				: new Assignment(0, Map.of());
	}

	@Override
	public ServiceDescription describe() {
		return (this.participant.get() != null) ? this.participant.get().describe(this.service)
				: new ServiceDescription(this.service, 0, null, List.of(), List.of());
	}

	@Override
	public OptionalInt fixedShards() {
		ServiceDescription.FixedShards fixed = describe().fixedShards();
		return (fixed != null) ? OptionalInt.of(fixed.count()) : OptionalInt.empty();
	}

	private ShardManager connected() {
		if (this.participant.get() != null && !this.participant.get().connected()) {
			throw new ShardManagerException(ShardManagerException.Kind.UNAVAILABLE, "no connection");
		}
		return this.wishes;
	}

	@Override
	public void add(ShardSpec spec) {
		connected().add(spec);
	}

	@Override
	public void ensure(Collection<ShardSpec> specs) {
		connected().ensure(specs);
	}

	@Override
	public void refresh() {
		RefreshAfterCommit.run(this.service, this::refreshNow);
	}

	private void refreshNow() {
		ShardManager wishes = connected();
		SimulatedParticipant caller = this.participant.get();
		if (caller != null) {
			caller.refresh(wishes);
		}
		else {
			wishes.refresh();
		}
	}

	@Override
	public void update(ShardSpec spec) {
		connected().update(spec);
	}

	@Override
	public void remove(String shardId) {
		connected().remove(shardId);
	}

	@Override
	public void move(String shardId, String participantId) {
		connected().move(shardId, participantId);
	}

	@Override
	public void drain(String participantId) {
		connected().drain(participantId);
	}

	@Override
	public void resume(String participantId) {
		connected().resume(participantId);
	}

	@Override
	public ShardManager forService(String service) {
		return service.equals(this.service) ? this
				: new ParticipantManager(this.wishes.forService(service), this.participant);
	}

}
