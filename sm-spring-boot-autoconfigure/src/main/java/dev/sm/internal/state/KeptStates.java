package dev.sm.internal.state;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.Futures;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * States of shards that this instance has dropped. Each stays until a later owner has
 * added its shard, or this instance stops. Thread-safe.
 */
final class KeptStates {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

	/**
	 * The time without a request after which no instance is expected to read a state. A
	 * busy machine may need seconds for one request.
	 */
	private static final Duration QUIET_PERIOD = Duration.ofSeconds(5);

	/** The time for which the state store may fail while this instance stops. */
	private static final Duration SAVE_TIMEOUT = Duration.ofSeconds(10);

	private final Map<List<String>, Kept> kept = new ConcurrentHashMap<>();

	private final AtomicBoolean checking = new AtomicBoolean();

	private final StateRepository repository;

	private final StateReport report;

	private final Supplier<LastOwners> owners;

	private final ScheduledExecutorService background;

	private final Consumer<StateBuffer> delete;

	/**
	 * @param delete deletes a state that other instances may be reading
	 */
	KeptStates(StateRepository repository, StateReport report, Supplier<LastOwners> owners,
			ScheduledExecutorService background, Consumer<StateBuffer> delete) {
		this.repository = repository;
		this.report = report;
		this.owners = owners;
		this.background = background;
		this.delete = delete;
	}

	/**
	 * Keeps a state.
	 * @param owner this instance as the owner that left it
	 * @param awaited whether it has a next owner; otherwise it goes to the state store
	 * @return whether it has no next owner, and nothing is left to save
	 */
	boolean put(Shard shard, StateCopy copy, LastOwner owner, boolean awaited) {
		Kept entry = new Kept(shard, copy, owner, awaited);
		Kept before = this.kept.put(ShardStates.key(shard), entry);
		if (before != null && before.copy.state() != copy.state()) {
			delete(before);
		}
		checkLater();
		return !awaited && save(entry);
	}

	@Nullable StateCopy get(Shard shard) {
		Kept entry = this.kept.get(ShardStates.key(shard));
		return (entry != null) ? entry.copy : null;
	}

	/** The shard whose state is kept, as this instance had it. */
	@Nullable Shard shard(String service, String id) {
		Kept entry = this.kept.get(List.of(service, id));
		return (entry != null) ? entry.shard : null;
	}

	/** Gives up a copy without deleting it, and returns whether it was still here. */
	boolean release(Shard shard, StateCopy copy) {
		Kept entry = this.kept.get(ShardStates.key(shard));
		return entry != null && entry.copy.equals(copy) && this.kept.remove(ShardStates.key(shard), entry);
	}

	/** Forgets a state that the next owner has confirmed. */
	void confirmed(Shard shard, StateBuffer state) {
		this.kept.computeIfPresent(ShardStates.key(shard),
				(key, entry) -> (entry.copy.state() != state) ? entry : null);
	}

	/** Deletes the copy of a shard if there was a later owner. */
	void supersede(Shard shard, @Nullable LastOwner last) {
		Kept entry = this.kept.get(ShardStates.key(shard));
		if (entry != null && last != null && last.epoch() > Math.max(entry.copy.epoch(), entry.shard.epoch())
				&& this.kept.remove(ShardStates.key(shard), entry)) {
			// any other owner has used this state, or has reported its loss
			if (last.first() && entry.copy.state() != null) {
				this.report.lost(shard,
						"the coordination store has lost its data, and another owner started without the state");
			}
			delete(entry);
		}
	}

	private void delete(Kept entry) {
		StateBuffer state = entry.copy.state();
		if (state != null) {
			this.delete.accept(state);
		}
	}

	private void checkLater() {
		if (!this.kept.isEmpty() && this.checking.compareAndSet(false, true)) {
			this.background.schedule(this::check, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
		}
	}

	private void check() {
		try {
			this.kept.values().forEach(this::checkOwner);
			for (Kept entry : this.kept.values()) {
				if (!entry.awaited && !save(entry)) {
					// the others would wait for the same store
					break;
				}
			}
		}
		finally {
			this.checking.set(false);
			checkLater();
		}
	}

	private void checkOwner(Kept entry) {
		if (entry.asking.compareAndSet(false, true)) {
			this.owners.get().check(entry.shard, entry.owner).whenComplete((last, failure) -> {
				supersede(entry.shard, last);
				this.owners.get().isOutdated(entry.shard).whenComplete((outdated, unknown) -> {
					entry.asking.set(false);
					if (Boolean.TRUE.equals(outdated) && this.kept.remove(ShardStates.key(entry.shard), entry)) {
						delete(entry);
					}
				});
			});
		}
	}

	/** Returns whether nothing is left to save. */
	private boolean save(Kept entry) {
		try {
			if (!entry.saved && isKept(entry)) {
				this.repository.save(entry.shard, entry.copy);
				entry.saved = true;
			}
			return true;
		}
		catch (IOException | RuntimeException ex) {
			if (!isKept(entry)) {
				return true;
			}
			logger.atLevel(entry.warned.getAndSet(true) ? Level.DEBUG : Level.WARN)
				.log("Could not save the state of shard '{}' in 'sm.shards.state-store'. Retrying: {}",
						entry.shard.id(), ex.toString());
			return false;
		}
	}

	private boolean isKept(Kept entry) {
		return this.kept.get(ShardStates.key(entry.shard)) == entry;
	}

	/**
	 * Waits until other instances have read the states. After half of the time, unread
	 * states are also saved in the state store, so that they are there if the other
	 * instances do not finish.
	 */
	void handOff(Duration budget) {
		Instant deadline = Instant.now().plus(budget);
		try {
			boolean quiet = awaitTaken(this.repository.hasStore() ? deadline.minus(budget.dividedBy(2)) : deadline);
			saveAll(deadline);
			if (!quiet) {
				awaitTaken(deadline);
			}
			while (!this.repository.hasStore() && Instant.now().isBefore(deadline) && mayBeAskedFor()) {
				Thread.sleep(ShardStates.RETRY_DELAY.toMillis());
			}
			for (Kept entry : this.kept.values()) {
				if (entry.copy.state() == null && !this.repository.hasStore() && release(entry.shard, entry.copy)
						&& !forgetOwner(entry.shard)) {
					break;
				}
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Deletes all states, and reports those that are nowhere else.
	 * @param expected whether to report only those that a state store should have
	 */
	void discard(boolean expected) {
		this.kept.forEach((key, entry) -> {
			if (this.kept.remove(key, entry)) {
				if (!expected || this.repository.hasStore()) {
					reportIfLost(entry);
				}
				delete(entry);
			}
		});
	}

	/**
	 * Whether a next owner may yet ask for a state that came too late for the handoff.
	 */
	private boolean mayBeAskedFor() {
		Instant since = Instant.now().minus(QUIET_PERIOD);
		return this.kept.values()
			.stream()
			.filter((entry) -> entry.copy.state() != null && entry.copy.state().lastRead().isAfter(since))
			.map((entry) -> entry.shard.service())
			.distinct()
			.map(this.owners.get()::anyParticipant)
			.anyMatch((any) -> Futures.await(any, Duration.ofSeconds(1)) && any.getNow(false));
	}

	/** The next owner need not miss a state that never was. */
	private boolean forgetOwner(Shard shard) throws InterruptedException {
		try {
			this.owners.get().set(shard, null);
			return true;
		}
		catch (IOException | RuntimeException ex) {
			logger.debug("Could not record that shard '{}' has no state", shard.id(), ex);
			return false;
		}
	}

	private void reportIfLost(Kept entry) {
		if (entry.copy.state() != null && !(this.repository.hasStore() && entry.saved)) {
			this.report.lost(entry.shard, "this instance stops, no other has taken the state, and "
					+ "'sm.shards.state-store' " + (this.repository.hasStore() ? "fails" : "is not set"));
		}
	}

	private void saveAll(Instant deadline) throws InterruptedException {
		Instant failingSince = null;
		while (true) {
			boolean done = true;
			for (Kept entry : this.kept.values()) {
				if (!save(entry)) {
					done = false;
					Instant now = Instant.now();
					failingSince = (failingSince != null) ? failingSince : now;
					if (now.isAfter(deadline) || now.isAfter(failingSince.plus(SAVE_TIMEOUT))) {
						return;
					}
				}
			}
			if (done) {
				return;
			}
			Thread.sleep(ShardStates.RETRY_DELAY.toMillis());
		}
	}

	/** Returns early, and {@code true}, if no other instance seems to read them. */
	private boolean awaitTaken(Instant deadline) throws InterruptedException {
		while (this.kept.values().stream().anyMatch((entry) -> entry.awaited) && Instant.now().isBefore(deadline)) {
			Thread.sleep(20);
			if (this.repository.hasStore() && isQuiet()) {
				return true;
			}
		}
		return false;
	}

	private boolean isQuiet() {
		Instant since = Instant.now().minus(QUIET_PERIOD);
		return this.kept.values()
			.stream()
			.filter((entry) -> entry.awaited)
			.map((entry) -> entry.copy.state())
			.allMatch((state) -> state == null || state.lastRead().isBefore(since));
	}

	/** One kept state. */
	private static final class Kept {

		private final Shard shard;

		private final StateCopy copy;

		private final LastOwner owner;

		private final boolean awaited;

		private final AtomicBoolean asking = new AtomicBoolean();

		private final AtomicBoolean warned = new AtomicBoolean();

		private volatile boolean saved;

		private Kept(Shard shard, StateCopy copy, LastOwner owner, boolean awaited) {
			this.shard = shard;
			this.copy = copy;
			this.owner = owner;
			this.awaited = awaited;
		}

	}

}
