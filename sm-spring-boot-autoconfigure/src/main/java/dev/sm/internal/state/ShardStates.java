package dev.sm.internal.state;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import dev.sm.internal.coordination.SessionWitness;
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

	static final Duration RETRY_DELAY = Duration.ofMillis(300);

	/**
	 * The time without a request after which no instance is expected to read a state. A
	 * busy machine may need seconds for one request.
	 */
	private static final Duration QUIET_PERIOD = Duration.ofSeconds(5);

	/** The time for which the state store may fail before a state counts as lost. */
	private static final Duration SAVE_TIMEOUT = Duration.ofSeconds(10);

	private final StateClient client;

	private final StateRepository repository;

	/**
	 * The states that this instance keeps for other owners, by the names of their
	 * secrets.
	 */
	private final Map<String, OutgoingState> outgoing = new ConcurrentHashMap<>();

	private final StateDownloads downloads;

	private final StateOffers offers;

	private volatile SessionWitness witness = SessionWitness.NONE;

	private volatile Supplier<@Nullable String> session = () -> null;

	private final StateReport report = new StateReport();

	private volatile Supplier<@Nullable URI> source = () -> null;

	public ShardStates(Supplier<HttpClient> client, StateRepository repository) {
		this.client = new StateClient(client);
		this.repository = repository;
		this.downloads = new StateDownloads(this.client, repository, this.report);
		this.offers = new StateOffers(this, this.client);
	}

	public StateRepository repository() {
		return this.repository;
	}

	/**
	 * Sets the URL at which other instances read states from this one.
	 * @param source supplies the URL, and is called for the first state
	 */
	public void serveAt(Supplier<@Nullable URI> source) {
		this.source = source;
	}

	/**
	 * Contacts only the owners that a witness confirms.
	 * @param session supplies the id of this instance's session
	 */
	public void trust(SessionWitness witness, Supplier<@Nullable String> session) {
		this.witness = witness;
		this.session = session;
	}

	/**
	 * Whether a reference was written to this store, and not copied into it. An owner
	 * that stops may end its session before that is confirmed: then the time decides.
	 */
	private boolean isOriginal(StateReference reference) {
		return this.witness.isConfirmed(reference.sessionId()) || reference.since().isAfter(this.witness.joinedAt());
	}

	@Nullable URI source() {
		return this.source.get();
	}

	/** The exchange with other instances before a handoff. */
	public StateOffers offers() {
		return this.offers;
	}

	public StateReport report() {
		return this.report;
	}

	/** The details for the health endpoint; none if no handler uses states. */
	public Map<String, Object> details() {
		Map<String, Object> details = new LinkedHashMap<>();
		String survival = this.repository.describe();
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
		this.outgoing.values().removeIf((each) -> each.state() == snapshot);
		snapshot.delete();
	}

	/**
	 * Keeps a state for the next owner.
	 * @param shard the shard, which was dropped here
	 * @return the bytes for the next owner in the coordination store
	 */
	public byte[] handOver(Shard shard, StateBuffer state) throws IOException {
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
		StateSecret secret = this.outgoing.values()
			.stream()
			.filter((each) -> each.state() == state)
			.map(OutgoingState::secret)
			.findAny()
			.orElseGet(StateSecret::random);
		StateReference reference = new StateReference(this.source.get(), secret, state.length(), state.checksum(),
				Instant.now(), Objects.requireNonNullElse(this.session.get(), ""));
		this.outgoing.put(secret.name(), new OutgoingState(shard, secret, state, awaited));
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
		OutgoingState own = this.outgoing.get(reference.secret().name());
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
		this.witness.awaitConfirmed(reference.sessionId());
		return isOriginal(reference) ? this.downloads.fetch(shard, reference) : null;
	}

	/**
	 * Saves a state that has no next owner.
	 * @param handed the bytes that the next owner would have received
	 * @return whether there is a state store
	 */
	public boolean keep(Shard shard, byte[] handed) throws IOException, InterruptedException {
		StateBuffer state = this.repository.hasStore() ? take(shard, handed) : null;
		if (state != null) {
			save(shard, state, Instant.now().plus(SAVE_TIMEOUT));
			taken(shard, handed);
		}
		else if (StateReference.isOne(handed)) {
			// another instance may still read it, but this one does not wait for that
			this.outgoing.computeIfPresent(StateReference.decode(handed).secret().name(),
					(name, outgoing) -> new OutgoingState(shard, outgoing.secret(), outgoing.state(), false));
		}
		return state != null;
	}

	/** Saves a state in the state store, which may fail for a while. */
	private void save(Shard shard, StateBuffer state, Instant deadline) throws IOException, InterruptedException {
		for (boolean logged = false;; logged = true) {
			try {
				this.repository.put(shard, state);
				return;
			}
			catch (IOException ex) {
				if (state.isDeleted() || Instant.now().isAfter(deadline)) {
					throw ex;
				}
				logger.atLevel(logged ? Level.DEBUG : Level.WARN)
					.log("Could not save the state of shard '{}' in 'sm.shards.state-store'. Retrying: {}", shard.id(),
							ex.toString());
				Thread.sleep(RETRY_DELAY.toMillis());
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
			if (!forget(reference.secret().name()) && reference.source() != null && isOriginal(reference)) {
				this.client.taken(reference);
			}
		}
		this.downloads.forget(shard);
		this.outgoing.forEach((name, state) -> {
			if (state.shard().id().equals(shard.id()) && state.shard().service().equals(shard.service())) {
				forget(name);
			}
		});
	}

	/** Deletes what was downloaded for a shard that is no longer here. */
	public void forgetIncoming(Shard shard) {
		this.downloads.forget(shard);
		this.report.clear(shard);
	}

	/**
	 * Deletes a state that the next owner has received, and returns whether it was here.
	 */
	boolean forget(String name) {
		OutgoingState forgotten = this.outgoing.remove(name);
		if (forgotten != null) {
			forgotten.state().delete();
		}
		return forgotten != null;
	}

	@Nullable OutgoingState find(String name) {
		return this.outgoing.get(name);
	}

	/**
	 * Waits until other instances have read the states that this one keeps for them.
	 * After half of the time, unread states are also saved in the state store, so that
	 * they are there if the other instances do not finish.
	 */
	public void awaitTaken(Duration budget) {
		Instant deadline = Instant.now().plus(budget);
		boolean quiet = awaitTaken(this.repository.hasStore() ? deadline.minus(budget.dividedBy(2)) : deadline);
		this.outgoing.forEach((name, state) -> {
			if (state.awaited()) {
				end(state, deadline);
			}
		});
		if (!quiet) {
			awaitTaken(deadline);
		}
		this.outgoing.keySet().forEach(this::forget);
	}

	/** Returns early if no other instance seems to read them. */
	private boolean awaitTaken(Instant deadline) {
		boolean quiet = false;
		try {
			while (!quiet && this.outgoing.values().stream().anyMatch(OutgoingState::awaited)
					&& Instant.now().isBefore(deadline)) {
				Thread.sleep(20);
				quiet = this.repository.hasStore() && isQuiet();
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		return quiet;
	}

	private boolean isQuiet() {
		Instant since = Instant.now().minus(QUIET_PERIOD);
		return this.outgoing.values().stream().allMatch((outgoing) -> outgoing.state().lastRead().isBefore(since));
	}

	private void end(OutgoingState outgoing, Instant deadline) {
		Exception reason = null;
		try {
			save(outgoing.shard(), outgoing.state(), deadline);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			reason = ex;
		}
		catch (IOException | RuntimeException ex) {
			reason = ex;
		}
		if ((reason != null || !this.repository.hasStore()) && !outgoing.state().isDeleted()) {
			logger.error("The state of shard '{}' of service '{}' is lost: no other instance has read its {} bytes",
					outgoing.shard().id(), outgoing.shard().service(), outgoing.state().length(), reason);
		}
	}

	/**
	 * State that this instance keeps for its next owner.
	 *
	 * @param secret the secret that gives access to the state
	 * @param awaited whether this instance waits until the state was read before it stops
	 */
	record OutgoingState(Shard shard, StateSecret secret, StateBuffer state, boolean awaited) {

	}

}
