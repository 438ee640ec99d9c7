package dev.sm.internal.ownership.controller;

import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Changes the number of fixed shards for all instances together. Keys are mapped to
 * shards by that number, so with two numbers in use, a key could have two owners.
 * <p>
 * A change takes two steps. When all registered instances are configured with the same
 * new number, it is stored as {@link ShardCount#next()}, and all fixed shards are
 * dropped. When none is left, the new number takes effect.
 */
final class ShardCountAgreement {

	private final ServiceState state;

	/** The number that this instance is configured with. */
	private final int ownCount;

	ShardCountAgreement(ServiceState state, int ownCount) {
		this.state = state;
		this.ownCount = ownCount;
	}

	/**
	 * Returns the transaction that stores the number, or the next step of its change.
	 * @return the transaction, or {@code null} if there is nothing to do
	 */
	Transaction.@Nullable Builder next() {
		ShardCount known = this.state.count();
		ShardCount next = (known != null) ? nextStep(known) : new ShardCount(this.ownCount, null);
		return (next.equals(known) && this.state.requested().isCountStored()) ? null
				: Transaction.builder().put(this.state.keys().count(), next.encode());
	}

	private ShardCount nextStep(ShardCount known) {
		if (known.next() != null) {
			long lastEpoch = Objects.requireNonNullElse(this.state.epoch(), 0L);
			return areAllDropped(known)
					? new ShardCount(known.next(), null, new RetiredShards(known.count(), lastEpoch)) : known;
		}
		Integer configured = unanimousCount();
		return (configured != null && configured != known.count())
				? new ShardCount(known.count(), configured, known.retired()) : known;
	}

	/**
	 * The number that all instances are configured with, or {@code null} if they differ,
	 * or a registration cannot be read.
	 */
	private @Nullable Integer unanimousCount() {
		Set<@Nullable Integer> configured = new HashSet<>();
		this.state.registrations().values().forEach((registration) -> configured.add(registration.value().count()));
		return (configured.size() == 1) ? configured.iterator().next() : null;
	}

	private boolean areAllDropped(ShardCount changing) {
		return this.state.index()
			.shards()
			.stream()
			.noneMatch((shard) -> changing.drops(shard) && !this.state.requested().unreadableSpecs().contains(shard));
	}

}
