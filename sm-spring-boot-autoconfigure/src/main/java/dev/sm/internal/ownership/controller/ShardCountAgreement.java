package dev.sm.internal.ownership.controller;

import java.util.HashSet;
import java.util.Set;

import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.state.SafetyInvariants;
import dev.sm.internal.ownership.state.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Agreement of all instances on the number of fixed shards. Keys are mapped to shards by
 * that number, so it changes for all at once: when every registered instance is
 * configured with the same new number, and after every fixed shard was dropped.
 */
final class ShardCountAgreement {

	private final ServiceState state;

	private final SafetyInvariants rules;

	private final int own;

	/**
	 * @param own the number that this instance is configured with
	 */
	ShardCountAgreement(ServiceState state, SafetyInvariants rules, int own) {
		this.state = state;
		this.rules = rules;
		this.own = own;
	}

	/**
	 * Returns the next transaction of the controller.
	 * @param term the revision of the controller key
	 * @return the transaction, or {@code null} if the number stays
	 */
	@Nullable Transaction next(long term) {
		ShardCount known = this.state.count();
		ShardCount next = next(known);
		if (next.equals(known) && this.state.isCountStored()) {
			return null;
		}
		Transaction.Builder transaction = Transaction.builder();
		this.rules.compareTerm(transaction, this.state.keys().controller(), term);
		return transaction.put(this.state.keys().count(), next.encode()).build();
	}

	private ShardCount next(@Nullable ShardCount known) {
		if (known == null) {
			return new ShardCount(this.own, null);
		}
		if (known.next() != null) {
			return isDropped(known) ? new ShardCount(known.next(), null) : known;
		}
		Integer configured = configured();
		return (configured == null || configured == known.count()) ? known : new ShardCount(known.count(), configured);
	}

	/**
	 * The number that all instances are configured with, or {@code null} if they differ,
	 * or a registration cannot be read.
	 */
	private @Nullable Integer configured() {
		Set<@Nullable Integer> configured = new HashSet<>();
		this.state.registrations().values().forEach((registration) -> configured.add(registration.value().count()));
		return (configured.size() == 1) ? configured.iterator().next() : null;
	}

	private boolean isDropped(ShardCount changing) {
		return this.state.index()
			.shards()
			.stream()
			.noneMatch((shard) -> changing.drops(shard) && !this.state.frozen().contains(shard));
	}

}
