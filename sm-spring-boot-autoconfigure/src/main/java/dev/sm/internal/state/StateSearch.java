package dev.sm.internal.state;

import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Search of a new owner for the newest copy of a state. It looks on this instance, at
 * what was handed over, at the last owner, and in the state store. Thread-safe for
 * different shards.
 */
final class StateSearch {

	/** How long the state of an owner that has lost its session is awaited. */
	private static final Duration PATIENCE = Duration.ofSeconds(5);

	/** The time after which an owner is awaited anew. */
	private static final Duration MEMORY = Duration.ofMinutes(1);

	static final String EARLIER_START = ". The shard starts with an earlier state";

	static final String EMPTY_START = ". The shard starts without a state";

	private final ShardStates states;

	private final KeptStates kept;

	/** By session, so that all shards of an owner share one wait. */
	private final Map<String, Wait> waits = new ConcurrentHashMap<>();

	StateSearch(ShardStates states, KeptStates kept) {
		this.states = states;
		this.kept = kept;
	}

	/**
	 * Finds the newest copy, which the caller deletes.
	 * @param handed the bytes from the coordination store, or {@code null}
	 * @throws IOException if a store fails, so that there may be a newer one
	 */
	Result find(Shard shard, byte @Nullable [] handed) throws IOException, InterruptedException {
		LastOwner last = this.states.owners().get(shard);
		this.kept.supersede(shard, last);
		Search search = new Search(shard, (last != null) ? last.epoch() : 0);
		boolean found = false;
		try {
			search.run(last, handed);
			Result result = search.result(last);
			found = true;
			return result;
		}
		finally {
			if (!found) {
				search.discard();
			}
		}
	}

	private Wait waitFor(LastOwner owner) {
		Instant now = Instant.now();
		this.waits.values().removeIf((wait) -> wait.deadline.plus(MEMORY).isBefore(now));
		return this.waits.computeIfAbsent(owner.sessionId(), (session) -> new Wait(now.plus(PATIENCE)));
	}

	/**
	 * Newest copy of a state.
	 *
	 * @param last the recorded last owner, if there is one
	 * @param source the instance that keeps the copy until it is confirmed
	 * @param loss why changes are missing, or {@code null} if none are
	 */
	record Result(StateCopy copy, @Nullable LastOwner last, @Nullable StateReference source, @Nullable String loss) {

	}

	/** Wait for the states of one owner. */
	private static final class Wait {

		private final Instant deadline;

		/** Whether it has failed to respond in all that time. */
		private volatile boolean silent;

		private Wait(Instant deadline) {
			this.deadline = deadline;
		}

		private boolean isOver() {
			return Instant.now().isAfter(this.deadline);
		}

	}

	/** Search for one shard. */
	private final class Search {

		private final Shard shard;

		/** The epoch of the last owner, as far as is known. */
		private long wanted;

		private StateCopy best = StateCopy.INITIAL;

		/** Whether that copy belongs to the kept states. */
		private boolean borrowed;

		private @Nullable StateReference source;

		private boolean damaged;

		/** The checksum of the wanted state, if its owner no longer serves it. */
		private @Nullable String missed;

		private Search(Shard shard, long wanted) {
			this.shard = shard;
			this.wanted = wanted;
		}

		private void run(@Nullable LastOwner last, byte @Nullable [] handed) throws IOException, InterruptedException {
			lookHere();
			byte[] bytes = (handed != null || isComplete()) ? handed
					: StateSearch.this.states.owners().handed(this.shard);
			if (bytes != null) {
				read(Handed.decode(bytes, this.shard.epoch()), false);
			}
			// without a record of the last owner, only the state store may know a later
			// one
			if (!isComplete() || (last == null && handed == null)) {
				load();
			}
			if (last != null && last.epoch() >= this.wanted) {
				await(last);
			}
		}

		private void await(LastOwner last) throws IOException, InterruptedException {
			ShardStates states = StateSearch.this.states;
			boolean reachable = !last.source().isEmpty() && states.witness().isConfirmed(last.sessionId());
			boolean expected = reachable || states.repository().hasStore();
			while (!isComplete() && expected) {
				Wait wait = waitFor(last);
				expected = (!reachable || wait.silent || ask(last, wait)) && !wait.isOver();
				lookHere();
				if (!isComplete()) {
					load();
				}
				if (!isComplete() && expected) {
					Thread.sleep(ShardStates.RETRY_DELAY.toMillis());
				}
			}
		}

		/** Returns whether the owner may still be running. */
		private boolean ask(LastOwner last, Wait wait) throws IOException, InterruptedException {
			Handed kept;
			try {
				kept = StateSearch.this.states.offers().askForKept(this.shard, last, PATIENCE);
			}
			catch (IOException ex) {
				wait.silent = wait.isOver();
				return !(ex instanceof ConnectException);
			}
			if (kept != null) {
				read(kept, true);
			}
			return true;
		}

		private void lookHere() {
			// other instances need a former state too, so it is read as they read it
			if (!OtherShard.isFormer(this.shard) && consider(StateSearch.this.kept.get(this.shard))) {
				this.borrowed = true;
			}
		}

		private void read(Handed handed, boolean trusted) throws IOException, InterruptedException {
			this.wanted = Math.max(this.wanted, handed.epoch());
			if (this.best.isCompleteAt(handed.epoch())) {
				return;
			}
			StateReference reference = (handed.kind() == Handed.Kind.REFERENCE)
					? StateReference.decode(handed.content()) : null;
			if (consider(StateSearch.this.states.read(this.shard, handed, trusted))) {
				this.source = (reference != null && reference.source() != null) ? reference : null;
			}
			else if (reference != null && handed.epoch() == this.wanted) {
				this.missed = reference.checksum();
			}
		}

		private void load() throws IOException {
			try {
				consider(StateSearch.this.states.repository().get(this.shard, this.best.version()));
				this.damaged = false;
				StateBuffer state = this.best.state();
				if (state != null && !this.borrowed && state.checksum().equals(this.missed)) {
					// nothing has changed since this snapshot
					this.best = StateCopy.leftAt(this.wanted, state);
				}
			}
			catch (StateRepository.DamagedStateException ex) {
				this.damaged = true;
			}
		}

		/** Returns whether a copy is the newest so far. */
		private boolean consider(@Nullable StateCopy copy) {
			if (copy == null || !copy.version().isNewerThan(this.best.version())) {
				return false;
			}
			discard();
			this.best = copy;
			this.borrowed = false;
			this.source = null;
			this.missed = (copy.epoch() > this.wanted) ? null : this.missed;
			this.wanted = Math.max(this.wanted, copy.epoch());
			return true;
		}

		private void discard() {
			if (!this.borrowed) {
				this.best.delete();
			}
		}

		private boolean isComplete() {
			return this.best.epoch() > 0 && this.best.isCompleteAt(this.wanted);
		}

		private Result result(@Nullable LastOwner last) throws IOException {
			if (this.wanted > this.shard.epoch()) {
				throw StateStore.late(this.shard, this.wanted);
			}
			if (this.borrowed && !StateSearch.this.kept.release(this.shard, this.best)) {
				throw new IOException("shard '" + this.shard.id() + "' has a later owner");
			}
			boolean whole = isComplete() || (this.wanted == 0 && !this.damaged);
			return new Result(this.best, last, this.source, whole ? null : loss());
		}

		private String loss() {
			return (this.damaged ? "it is damaged in 'sm.shards.state-store'"
					: "its last owner failed, or stopped without handing it over")
					+ ((this.best.state() != null) ? EARLIER_START : EMPTY_START);
		}

	}

}
