package dev.sm.internal.ownership.runtime;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.Assignment;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ShardManager} of one service. Queries read what the {@link ServiceDriver}
 * has published. Requests are written to the store on the caller's thread, and the
 * controller acts on them later. Thread-safe.
 */
final class DefaultShardManager implements ShardManager {

	private final String service;

	private final ServiceSnapshot beforeStart;

	/** Supplies the service's current driver, or {@code null} before the start. */
	private final Supplier<@Nullable ServiceDriver> driver;

	private volatile boolean needsFullSnapshot;

	/** The manager of a second service to which drains and resumes also apply. */
	private volatile @Nullable DefaultShardManager child;

	private final UserRequestWriter userRequests;

	private final ShardRefresh refresh;

	private final RefreshRequests refreshRequests;

	private final Runnable participate;

	private final Function<String, ShardManager> managers;

	DefaultShardManager(ServiceSettings settings, Supplier<@Nullable ServiceDriver> driver,
			UserRequestWriter userRequests, ShardRefresh refresh, Runnable participate,
			Function<String, ShardManager> managers) {
		this.service = settings.service();
		this.beforeStart = ServiceSnapshot.empty(settings);
		this.driver = driver;
		this.userRequests = userRequests;
		this.refresh = refresh;
		this.refreshRequests = new RefreshRequests(this.service, refresh, settings.handlerTimeout());
		this.participate = participate;
		this.managers = managers;
	}

	@Override
	public String service() {
		return this.service;
	}

	@Override
	public Set<Shard> held() {
		Set<Shard> held = new LinkedHashSet<>();
		for (ManagedShard shard : new TreeMap<>(owned()).values()) {
			if (shard.isValid()) {
				held.add(shard);
			}
		}
		rememberLossOfCurrentShard((id) -> true);
		return Collections.unmodifiableSet(held);
	}

	@Override
	public Optional<Shard> held(String shardId) {
		ManagedShard shard = owned().get(shardId);
		if (shard != null && shard.isValid()) {
			return Optional.of(shard);
		}
		rememberLossOfCurrentShard(shardId::equals);
		return Optional.empty();
	}

	/**
	 * Records that this thread has seen the loss of the shard that it works for, if it
	 * asked about that shard. A job that learns of the loss here, and stops early, would
	 * otherwise count as done.
	 */
	private void rememberLossOfCurrentShard(Predicate<String> asked) {
		Shard current = CurrentShard.get();
		if (current != null && current.service().equals(this.service) && asked.test(current.id())) {
			ManagedShard.rememberIfLost(current);
		}
	}

	@Override
	public Optional<String> controller() {
		return published().controller();
	}

	@Override
	public OptionalInt fixedShards() {
		return published().fixedShards();
	}

	@Override
	public Assignment assignment() {
		return awaitFullSnapshot().assignment();
	}

	@Override
	public ServiceDescription describe() {
		return awaitFullSnapshot().description();
	}

	@Override
	public Optional<ServiceDescription> known() {
		ServiceSnapshot published = published();
		return published.isFull() ? Optional.of(published.description()) : Optional.empty();
	}

	@Override
	public void add(ShardSpec spec) {
		this.userRequests.add(spec);
	}

	@Override
	public void ensure(Collection<ShardSpec> specs) {
		this.userRequests.batch().write(specs);
	}

	@Override
	public void refresh() {
		RefreshAfterCommit.run(this.service, this.refreshRequests::request);
	}

	boolean isRefreshing() {
		return this.refreshRequests.isPending();
	}

	BooleanSupplier listShards() {
		ServiceSnapshot known = published();
		return known.isFull() ? this.refresh.list(known.specs()) : this.refresh.list();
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
		applyToBothServices((requests) -> requests.drain(participantId));
	}

	@Override
	public void resume(String participantId) {
		applyToBothServices((requests) -> requests.resume(participantId));
	}

	void drainAlso(DefaultShardManager child) {
		this.child = child;
	}

	/**
	 * Makes a request in the child service and in this one. A participant may be in only
	 * one of them, so it is reported as not found only if both lack it.
	 */
	private void applyToBothServices(Consumer<UserRequestWriter> request) {
		DefaultShardManager child = this.child;
		if (child != null && tryRequest(request, child.userRequests)) {
			tryRequest(request, this.userRequests);
		}
		else {
			request.accept(this.userRequests);
		}
	}

	/** Makes a request, and returns false if the service lacks the participant. */
	private static boolean tryRequest(Consumer<UserRequestWriter> request, UserRequestWriter writer) {
		try {
			request.accept(writer);
			return true;
		}
		catch (ShardManagerException ex) {
			if (ex.getKind() != ShardManagerException.Kind.NOT_FOUND) {
				throw ex;
			}
			return false;
		}
	}

	@Override
	public ShardManager forService(String service) {
		return service.equals(this.service) ? this : this.managers.apply(service);
	}

	/** Whether a caller has asked for the whole service. */
	boolean needsFullSnapshot() {
		return this.needsFullSnapshot;
	}

	private ServiceSnapshot awaitFullSnapshot() {
		ServiceDriver driver = this.driver.get();
		if (!this.needsFullSnapshot) {
			this.needsFullSnapshot = true;
		}
		return (driver != null) ? driver.awaitFullSnapshot() : this.beforeStart;
	}

	private ServiceSnapshot published() {
		ServiceDriver driver = this.driver.get();
		return (driver != null) ? driver.published() : this.beforeStart;
	}

	private Map<String, ManagedShard> owned() {
		ServiceDriver driver = this.driver.get();
		return (driver != null) ? driver.owned() : Map.of();
	}

	@Override
	public String toString() {
		return "shards of service '" + this.service + "'";
	}

}
