package dev.sm.internal.ownership.runtime;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Assignment;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;

/**
 * Shard manager that reads the published state of a service's driver, and writes requests
 * to the store.
 */
final class DefaultShardManager implements ShardManager {

	private final RunningService source;

	private final UserRequestWriter userRequests;

	private final ShardRefresh refresh;

	private final Runnable participate;

	private final Function<String, ShardManager> managers;

	DefaultShardManager(RunningService source, UserRequestWriter userRequests, ShardRefresh refresh,
			Runnable participate, Function<String, ShardManager> managers) {
		this.source = source;
		this.userRequests = userRequests;
		this.refresh = refresh;
		this.participate = participate;
		this.managers = managers;
	}

	@Override
	public String service() {
		return this.source.service();
	}

	@Override
	public Set<Shard> held() {
		Set<Shard> held = new LinkedHashSet<>();
		for (Shard shard : new TreeMap<>(this.source.owned()).values()) {
			if (shard.held()) {
				held.add(shard);
			}
		}
		return Collections.unmodifiableSet(held);
	}

	@Override
	public Optional<Shard> held(String shardId) {
		Shard shard = this.source.owned().get(shardId);
		return Optional.ofNullable((shard != null && shard.held()) ? shard : null);
	}

	@Override
	public Optional<String> controller() {
		return this.source.published().controller();
	}

	@Override
	public OptionalInt fixedShards() {
		return this.source.published().fixedShards();
	}

	@Override
	public Assignment assignment() {
		return this.source.whole().assignment();
	}

	@Override
	public ServiceDescription describe() {
		return this.source.whole().description();
	}

	@Override
	public Optional<ServiceDescription> known() {
		ServiceSnapshot published = this.source.published();
		return published.whole() ? Optional.of(published.description()) : Optional.empty();
	}

	@Override
	public void add(ShardSpec spec) {
		this.userRequests.add(spec);
	}

	@Override
	public void ensure(Collection<ShardSpec> specs) {
		this.userRequests.batch().write(specs, Set.of());
	}

	@Override
	public void refresh() {
		this.refresh.refresh();
	}

	@Override
	public void participate() {
		this.participate.run();
	}

	@Override
	public void update(ShardSpec spec) {
		this.userRequests.update(spec);
	}

	@Override
	public void remove(String shardId) {
		this.userRequests.remove(shardId);
	}

	@Override
	public void move(String shardId, String participantId) {
		this.userRequests.move(shardId, participantId);
	}

	@Override
	public void drain(String participantId) {
		this.userRequests.drain(participantId);
	}

	@Override
	public void resume(String participantId) {
		this.userRequests.resume(participantId);
	}

	@Override
	public void resumeShard(String shardId) {
		this.userRequests.resumeShard(shardId);
	}

	@Override
	public ShardManager forService(String service) {
		return service.equals(this.source.service()) ? this : this.managers.apply(service);
	}

	@Override
	public String toString() {
		return "shards of service '" + this.source.service() + "'";
	}

}
