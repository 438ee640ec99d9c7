package dev.sm.internal.coordination.consul;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Operation;
import dev.sm.coordination.SessionLostException;
import dev.sm.coordination.Transaction;
import org.jspecify.annotations.Nullable;

/**
 * Commit of one transaction. It is retried only after Consul has rejected it, and not if
 * its outcome is unknown.
 */
final class ConsulCommit {

	private final ConsulCalls calls;

	private final Transaction transaction;

	private final LongSupplier flags;

	private final Set<String> rebound = new HashSet<>();

	private @Nullable Map<String, ConsulOp.Present> present;

	ConsulCommit(ConsulCalls calls, Transaction transaction, LongSupplier flags) {
		this.calls = calls;
		this.transaction = transaction;
		this.flags = flags;
	}

	CommitResult apply() {
		while (true) {
			List<ConsulOp> operations = plan();
			if (operations.isEmpty()) {
				return new CommitResult(true, new ConsulReads(this.calls).revision("/sm"));
			}
			ConsulResponse response = send(operations);
			if (response.isOk()) {
				return new CommitResult(true, revision(ConsulJson.outcome(response)));
			}
			if (!response.isConflict()) {
				throw refused(response);
			}
			if (isCompareRefused(operations, ConsulJson.outcome(response).failures())) {
				return new CommitResult(false, new ConsulReads(this.calls).revision(operations.get(0).key()));
			}
		}
	}

	private List<ConsulOp> plan() {
		List<ConsulOp> operations = new ConsulPlan(this.transaction, this.flags.getAsLong(), this.rebound, this.present)
			.operations();
		if (operations.size() > ConsulPlan.MAX_OPERATIONS && this.present == null) {
			this.present = readKeys();
			return plan();
		}
		if (operations.size() > ConsulPlan.MAX_OPERATIONS) {
			throw new CoordinationException(
					"the transaction needs " + operations.size() + " operations, but Consul accepts only "
							+ ConsulPlan.MAX_OPERATIONS + ": it changes the sessions of too many keys");
		}
		return operations;
	}

	private Map<String, ConsulOp.Present> readKeys() {
		Map<String, ConsulOp.Present> seen = new HashMap<>();
		for (Operation operation : this.transaction.operations()) {
			if (operation instanceof Operation.Put put && put.sessionId() == null) {
				Entry entry = new ConsulReads(this.calls).get(put.key());
				if (entry != null) {
					seen.put(put.key(), new ConsulOp.Present(entry.revision(), entry.sessionId()));
				}
			}
		}
		return seen;
	}

	private ConsulResponse send(List<ConsulOp> operations) {
		byte[] body = ConsulJson.write(operations.stream().map((operation) -> Map.of("KV", operation.body())).toList());
		// a transaction that only compares can be repeated
		boolean repeatable = this.transaction.operations().isEmpty();
		return this.calls.ask("commit", repeatable, (api) -> api.transact(body));
	}

	private RuntimeException refused(ConsulResponse response) {
		if (response.status() == 413) {
			return new CoordinationException("The transaction is too large for Consul: set 'limits.txn_max_req_len' of"
					+ " its agents to at least 2097152 (" + response.text() + ")");
		}
		return this.calls.refused("commit", response);
	}

	private long revision(ConsulJson.Outcome outcome) {
		return this.transaction.operations().isEmpty()
				? new ConsulReads(this.calls).revision(this.transaction.compares().get(0).key()) : outcome.revision();
	}

	/**
	 * Finds out why Consul has rejected the transaction.
	 * @return whether a compare of the caller has failed; if not, a retry may help
	 */
	private boolean isCompareRefused(List<ConsulOp> operations, List<ConsulJson.Failure> failures) {
		boolean compareFailed = false;
		boolean guardFailed = false;
		for (ConsulJson.Failure failure : failures) {
			ConsulOp operation = operation(operations, failure);
			if (failure.mentions("ermission denied") || failure.mentions("ACL not found")) {
				throw new CoordinationException("Consul denied 'commit' for the configured token: " + failure.reason());
			}
			compareFailed |= operation.role() == ConsulOp.Role.COMPARE;
			guardFailed |= operation.role() == ConsulOp.Role.GUARD;
		}
		if (compareFailed) {
			return true;
		}
		failures.forEach((failure) -> checkLock(operation(operations, failure), failure));
		if (guardFailed) {
			this.present = readKeys();
			if (!this.calls.pause()) {
				throw new CoordinationException("Consul rejected 'commit': the keys keep changing");
			}
		}
		return false;
	}

	private static ConsulOp operation(List<ConsulOp> operations, ConsulJson.Failure failure) {
		if (failure.operation() < 0 || failure.operation() >= operations.size()) {
			throw new CoordinationException("Consul refused 'commit': " + failure.reason());
		}
		return operations.get(failure.operation());
	}

	private void checkLock(ConsulOp operation, ConsulJson.Failure failure) {
		if (operation.role() == ConsulOp.Role.GUARD) {
			return;
		}
		if (operation.role() == ConsulOp.Role.LOCK && failure.mentions("session")) {
			throw new SessionLostException(String.valueOf(operation.body().get("Session")));
		}
		boolean held = operation.role() == ConsulOp.Role.LOCK && failure.mentions("lock is already held");
		if (!held || !this.rebound.add(operation.key())) {
			throw new CoordinationException("Consul refused 'commit': " + failure.reason());
		}
	}

}
