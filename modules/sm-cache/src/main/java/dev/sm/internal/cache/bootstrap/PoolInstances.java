package dev.sm.internal.cache.bootstrap;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Keys;
import dev.sm.coordination.Transaction;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.migration.Phase;
import dev.sm.internal.cache.migration.PlacementDocument;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.coordination.session.MembershipListener;
import dev.sm.internal.coordination.session.SessionValidity;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects instances of one application that have configured a pool differently, and so
 * would see different values. Each instance describes its pool in the store, for as long
 * as its session lasts. Another type or key prefix fails the start, while other addresses
 * cause a warning, and hold up migrations. Thread-safe.
 */
final class PoolInstances implements MembershipListener {

	private static final Logger logger = LoggerFactory.getLogger(PoolInstances.class);

	private final PoolCoordination coordination;

	/** The key prefix of the descriptions, also those of other services. */
	private final String allServices;

	private final String root;

	private final String key;

	private volatile PoolSettings settings;

	private volatile @Nullable SessionValidity session;

	PoolInstances(PoolSettings settings, PoolCoordination coordination) {
		this.settings = settings;
		this.coordination = coordination;
		PoolNames names = PoolNames.of(coordination.prefix(), settings.name());
		this.allServices = names.instances();
		this.root = names.instances(coordination.service());
		this.key = Keys.child(this.root, UUID.randomUUID().toString());
	}

	/**
	 * Fails if a running instance has this pool with another type or key prefix. Call it
	 * before the pool writes to the store or its nodes, so that a refused start leaves
	 * nothing behind.
	 */
	void check() {
		BlockingStore store = BlockingStore.retrying(this.coordination.store(), this.coordination.startTimeout(),
				(reason, cause) -> new CoordinationException("could not read the weights of pools: " + reason, cause));
		for (Entry entry : store.list(this.root).entries()) {
			Map<String, String> other = PlacementDocument.values(entry.value());
			if (isAnotherPool(other)) {
				throw new InvalidPoolException(this.settings.name(), difference(other), "Configure 'sm.cache.pools."
						+ this.settings.name() + "' like the running instance. Without it, adding"
						+ " 'spring.data.redis' moves the default pool to Redis. To change the pool on purpose, stop all"
						+ " instances first (after a crash, wait for 'sm.coordination.session-ttl'), or configure it under"
						+ " a new name, as in 'sm.cache.pools.NEW.nodes.n1.url'. Its values do not move.");
			}
		}
	}

	/**
	 * Refuses a migration if a running instance, of any service, has another address for
	 * a node. If that instance controlled a migration, it would move the keys of the
	 * wrong server, and report that none is left.
	 */
	void checkAddresses(BlockingStore store) {
		store.list(this.allServices).entries().forEach(this::requireSameAddresses);
	}

	/** Like {@link #checkAddresses}, for callers that must not block. */
	CompletableFuture<?> checkAddressesAsync() {
		return Futures.send(() -> this.coordination.store().list(this.allServices))
			.thenAccept((found) -> found.entries().forEach(this::requireSameAddresses))
			.toCompletableFuture();
	}

	private void requireSameAddresses(Entry description) {
		Map<String, String> other = PlacementDocument.values(description.value());
		List<String> nodes = nodesWithOtherAddress(other);
		if (!nodes.isEmpty() && !isAnotherPool(other)) {
			throw Phase.refused("instance '" + other.get("instance") + "' has other addresses for the nodes " + nodes
					+ " of pool '" + this.settings.name() + "' than instance '" + this.coordination.participantId()
					+ "', so a migration could lose keys. Stop the instance that is wrong. If both addresses are one"
					+ " server, give the node the same 'url' in all instances, and restart those that change");
		}
	}

	/** Publishes the description again, because a refresh has added nodes. */
	void onNodesAdded(PoolSettings settings) {
		this.settings = settings;
		SessionValidity session = this.session;
		if (session != null) {
			publish(session);
		}
	}

	@Override
	public void began(SessionValidity session) {
		this.session = session;
		publish(session);
	}

	/**
	 * Publishes this instance's description, and warns of differences. Two instances that
	 * start at the same time have not seen each other in {@link #check()}.
	 */
	private void publish(SessionValidity session) {
		if (!session.checkValidAt(System.nanoTime())) {
			return;
		}
		CoordinationStore store = this.coordination.store();
		Futures.send(() -> store.commit(Transaction.builder().put(this.key, document(), session.id()).build()))
			.thenCompose((written) -> store.list(this.root))
			.whenComplete((all, failure) -> {
				if (failure != null) {
					CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(() -> publish(session));
					return;
				}
				all.entries()
					.stream()
					.map((entry) -> PlacementDocument.values(entry.value()))
					.filter((other) -> isAnotherPool(other) || hasOtherServers(other))
					.findFirst()
					.ifPresent((other) -> logger.warn("Pool '{}': {}. Configure all instances alike",
							this.settings.name(), difference(other)));
			});
	}

	private boolean isAnotherPool(Map<String, String> other) {
		return !Objects.equals(other.get("pool"), PlacementDocument.values(document()).get("pool"));
	}

	/**
	 * Whether another instance seems to use other servers. That does not fail the start,
	 * because a server may have two addresses, or replace a dead one. The lists of nodes
	 * are compared only for a replicated pool: for a sharded one, the stored weights
	 * decide which nodes it must have.
	 */
	private boolean hasOtherServers(Map<String, String> other) {
		return !nodesWithOtherAddress(other).isEmpty()
				|| (this.settings.type() == PoolSettings.Type.REPLICATED && !nodes().equals(other.get("nodes")));
	}

	private List<String> nodesWithOtherAddress(Map<String, String> other) {
		return this.settings.nodes()
			.stream()
			.filter((node) -> !addressDigest(node).equals(other.getOrDefault("node." + node.id(), addressDigest(node))))
			.map(NodeSettings::id)
			.toList();
	}

	private String difference(Map<String, String> other) {
		List<String> moved = nodesWithOtherAddress(other);
		return "it is " + identity() + " on the nodes " + nodes() + " here, and " + other.get("pool") + " on "
				+ other.get("nodes") + " in the running instance '" + other.get("instance") + "'"
				+ (moved.isEmpty() ? "" : ", which has other addresses for " + moved)
				+ ". The two can see different values";
	}

	private String document() {
		return "sm-pool-instance 1\ninstance=" + this.coordination.participantId() + "\npool=" + identity() + "\nnodes="
				+ nodes()
				+ this.settings.nodes()
					.stream()
					.map((node) -> "\nnode." + node.id() + "=" + addressDigest(node))
					.collect(Collectors.joining());
	}

	/**
	 * Describes what all instances must agree on. Instances of other releases compare
	 * this text with their own, so its wording must not change.
	 */
	private String identity() {
		return this.settings.type().name().toLowerCase(Locale.ROOT) + " with key-prefix '"
				+ this.settings.placement().keyPrefix() + "'";
	}

	private String nodes() {
		return this.settings.nodes().stream().map(NodeSettings::id).sorted().toList().toString();
	}

	/**
	 * Returns a digest of a node's URL without credentials and options. It is kept too
	 * short to reveal a password that is elsewhere in the URL.
	 */
	private static String addressDigest(NodeSettings node) {
		return PoolNames.digest(node.url().replaceAll("(?<=//)[^/]*@|[?;][^#]*", "")).substring(0, 4);
	}

}
