package dev.sm.internal.state;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import dev.sm.internal.ownership.ShardCallback;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Transfer of a shard's state from one owner to the next. A small state goes through the
 * coordination store. For a larger one, only a {@linkplain StateReference reference}
 * does, and the next owner reads it from the last one, which keeps it until the shard was
 * added there. Thread-safe.
 */
public final class ShardStates {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	static final Duration PAUSE = Duration.ofMillis(300);

	/**
	 * The time without a request after which no instance is expected to read a state. A
	 * busy machine may need seconds for one request.
	 */
	private static final Duration QUIET = Duration.ofSeconds(5);

	/** The time for which the state store may fail before a state counts as lost. */
	private static final Duration STORE_PATIENCE = Duration.ofSeconds(10);

	private final StateClient client;

	private final StateValues values;

	private final StateRepository kept;

	/**
	 * The states that this instance keeps for other owners, by the names of their
	 * secrets.
	 */
	private final Map<String, Left> left = new ConcurrentHashMap<>();

	private final StateDownloads downloads;

	private final StateOffers offers;

	private final StateReport report = new StateReport();

	private volatile Supplier<@Nullable URI> source = () -> null;

	/**
	 * Creates the transfer.
	 * @param client supplies the HTTP client for other instances
	 * @param values converts the results of handlers to bytes
	 * @param kept the states that outlive all instances
	 */
	public ShardStates(Supplier<HttpClient> client, StateValues values, StateRepository kept) {
		this.client = new StateClient(client);
		this.values = values;
		this.kept = kept;
		this.downloads = new StateDownloads(this.client, kept, this.report);
		this.offers = new StateOffers(this, this.client);
	}

	/**
	 * Creates the transfer for a single instance, whose handlers return text or bytes.
	 */
	public static ShardStates small() {
		return new ShardStates(() -> {
			throw new IllegalStateException("there are no other instances");
		}, new StateValues(() -> {
			throw new IllegalStateException("there is no codec for values");
		}), StateRepository.NONE);
	}

	/** The states that outlive all instances. */
	public StateRepository kept() {
		return this.kept;
	}

	/** The converter between the values of handlers and bytes. */
	public StateValues values() {
		return this.values;
	}

	/**
	 * Sets the URL at which other instances read states from this one.
	 * @param source supplies the URL, and is called for the first state
	 */
	public void serveAt(Supplier<@Nullable URI> source) {
		this.source = source;
	}

	@Nullable URI source() {
		return this.source.get();
	}

	/** The exchange with other instances before a handoff. */
	public StateOffers offers() {
		return this.offers;
	}

	/** The report for the log and the health endpoint. */
	public StateReport report() {
		return this.report;
	}

	/** The details for the health endpoint; none if no handler uses states. */
	public Map<String, Object> details() {
		Map<String, Object> details = new LinkedHashMap<>();
		String survival = this.kept.describe();
		if (survival != null) {
			details.put("states", survival);
			details.putAll(this.report.details());
		}
		return details;
	}

	/**
	 * Lets the next owner download a snapshot while this instance still owns the shard.
	 */
	public byte[] offer(Shard shard, StateBuffer snapshot) {
		return publish(shard, snapshot, false);
	}

	/** Deletes a snapshot that may have been offered. */
	public void withdraw(StateBuffer snapshot) {
		this.left.values().removeIf((each) -> each.state() == snapshot);
		snapshot.delete();
	}

	/**
	 * Keeps a state for the next owner.
	 * @param shard the shard, which was dropped here
	 * @return the bytes for the next owner in the coordination store
	 */
	public byte[] leave(Shard shard, StateBuffer state) throws IOException {
		if (state.length() <= ShardCallback.MAX_STATE_BYTES) {
			byte[] small = state.open(0).readAllBytes();
			if (!StateReference.isOne(small)) {
				withdraw(state);
				return small;
			}
		}
		return publish(shard, state, true);
	}

	/** A state that was offered keeps its secret, so that its download can resume. */
	private byte[] publish(Shard shard, StateBuffer state, boolean awaited) {
		StateSecret secret = this.left.values()
			.stream()
			.filter((each) -> each.state() == state)
			.map(Left::secret)
			.findAny()
			.orElseGet(StateSecret::random);
		StateReference reference = new StateReference(this.source.get(), secret, state.length(), state.checksum(),
				Instant.now());
		this.left.put(secret.name(), new Left(shard, secret, state, awaited));
		return reference.encode();
	}

	/**
	 * Returns the state of a shard from its last owner. Blocks until it is complete.
	 * @param shard the shard, which is about to be added
	 * @param handed the bytes from the coordination store, or {@code null}
	 * @return the state, or {@code null} if there is none
	 * @throws IOException if it currently cannot be read
	 */
	public @Nullable StateBuffer take(Shard shard, byte @Nullable [] handed) throws IOException, InterruptedException {
		if (handed == null) {
			return this.downloads.load(shard);
		}
		if (!StateReference.isOne(handed)) {
			StateBuffer small = new StateBuffer();
			small.write(handed);
			return small;
		}
		StateReference reference = StateReference.decode(handed);
		Left own = this.left.get(reference.secret().name());
		StateBuffer state = (own != null) ? own.state() : download(shard, reference);
		if (state == null) {
			state = this.downloads.load(shard);
			if (state == null || !state.checksum().equals(reference.checksum())) {
				this.report
					.lost(shard, "the previous owner stopped with its state of " + reference + ". The shard starts "
							+ ((state != null) ? "with the last state in 'sm.shards.state-store'" : "without a state"));
			}
		}
		return state;
	}

	@Nullable StateBuffer download(Shard shard, StateReference reference) throws IOException, InterruptedException {
		return this.downloads.fetch(shard, reference);
	}

	/**
	 * Saves a state that has no next owner.
	 * @param handed the bytes that the next owner would have received
	 * @return whether there is a state store
	 */
	public boolean keep(Shard shard, byte[] handed) throws IOException, InterruptedException {
		StateBuffer state = this.kept.possible() ? take(shard, handed) : null;
		if (state != null) {
			save(shard, state, Instant.now().plus(STORE_PATIENCE));
			taken(shard, handed);
		}
		else if (StateReference.isOne(handed)) {
			// another instance may still read it, but this one does not wait for that
			this.left.computeIfPresent(StateReference.decode(handed).secret().name(),
					(name, left) -> new Left(shard, left.secret(), left.state(), false));
		}
		return state != null;
	}

	/** Saves a state in the state store, which may fail for a while. */
	private void save(Shard shard, StateBuffer state, Instant deadline) throws IOException, InterruptedException {
		for (boolean logged = false;; logged = true) {
			try {
				this.kept.put(shard, state);
				return;
			}
			catch (IOException ex) {
				if (state.isDeleted() || Instant.now().isAfter(deadline)) {
					throw ex;
				}
				logger.atLevel(logged ? Level.DEBUG : Level.WARN)
					.log("Could not save the state of shard '{}' in 'sm.shards.state-store'. Retrying: {}", shard.id(),
							ex.toString());
				Thread.sleep(PAUSE.toMillis());
			}
		}
	}

	/**
	 * Deletes the state of a shard that was added, because it is no longer needed.
	 * @param handed the bytes from the coordination store, or {@code null}
	 */
	public void taken(Shard shard, byte @Nullable [] handed) {
		if (handed != null && StateReference.isOne(handed)) {
			StateReference reference = StateReference.decode(handed);
			if (!forget(reference.secret().name()) && reference.source() != null) {
				this.client.taken(reference);
			}
		}
		this.downloads.forget(shard);
		this.left.forEach((name, state) -> {
			if (state.shard().id().equals(shard.id()) && state.shard().service().equals(shard.service())) {
				forget(name);
			}
		});
	}

	/** Deletes what was downloaded for a shard that is no longer here. */
	public void passed(Shard shard) {
		this.downloads.forget(shard);
		this.report.clear(shard);
	}

	/**
	 * Deletes a state that the next owner has received, and returns whether it was here.
	 */
	boolean forget(String name) {
		Left forgotten = this.left.remove(name);
		if (forgotten != null) {
			forgotten.state().delete();
		}
		return forgotten != null;
	}

	/** Returns the state with a name. */
	@Nullable Left find(String name) {
		return this.left.get(name);
	}

	/**
	 * Waits until other instances have read the states that this one keeps for them.
	 * After half of the time, unread states are also saved in the state store, so that
	 * they are there if the other instances do not finish.
	 */
	public void awaitTaken(Duration budget) {
		Instant deadline = Instant.now().plus(budget);
		boolean quiet = awaitTaken(this.kept.possible() ? deadline.minus(budget.dividedBy(2)) : deadline);
		this.left.forEach((name, state) -> {
			if (state.awaited()) {
				end(state, deadline);
			}
		});
		if (!quiet) {
			awaitTaken(deadline);
		}
		this.left.keySet().forEach(this::forget);
	}

	/** Returns early if no other instance seems to read them. */
	private boolean awaitTaken(Instant deadline) {
		boolean quiet = false;
		try {
			while (!quiet && this.left.values().stream().anyMatch(Left::awaited) && Instant.now().isBefore(deadline)) {
				Thread.sleep(20);
				quiet = this.kept.possible() && isQuiet();
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		return quiet;
	}

	private boolean isQuiet() {
		Instant since = Instant.now().minus(QUIET);
		return this.left.values().stream().allMatch((left) -> left.state().lastRead().isBefore(since));
	}

	private void end(Left left, Instant deadline) {
		Exception reason = null;
		try {
			save(left.shard(), left.state(), deadline);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			reason = ex;
		}
		catch (IOException | RuntimeException ex) {
			reason = ex;
		}
		if ((reason != null || !this.kept.possible()) && !left.state().isDeleted()) {
			logger.error("The state of shard '{}' of service '{}' is lost: no other instance has read its {} bytes",
					left.shard().id(), left.shard().service(), left.state().length(), reason);
		}
	}

	/**
	 * State that this instance keeps for its next owner.
	 *
	 * @param secret the secret that gives access to the state
	 * @param awaited whether this instance waits until the state was read before it stops
	 */
	record Left(Shard shard, StateSecret secret, StateBuffer state, boolean awaited) {

	}

}
