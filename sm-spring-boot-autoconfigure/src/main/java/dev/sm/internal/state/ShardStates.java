package dev.sm.internal.state;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.concurrent.DaemonThreads;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.SessionWitness;
import dev.sm.internal.ownership.CountedShard;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.Tenure;
import dev.sm.internal.state.StateCopy.Version;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Transfer of a shard's state from one owner to the next. A small state goes through the
 * coordination store. For a larger one, only a {@linkplain StateReference reference}
 * does, and the next owner reads it from the last one, which keeps it until the shard was
 * added there.
 * <p>
 * A copy is deleted only when a newer one is safe. A new owner {@linkplain StateSearch
 * searches} for the newest copy, and reports a loss if that is not the one that the
 * {@linkplain LastOwner last owner} left. Thread-safe.
 */
public final class ShardStates {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	static final Duration RETRY_DELAY = Duration.ofMillis(300);

	private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(30);

	private final StateClient client;

	private final StateRepository repository;

	/**
	 * The states that this instance keeps for other owners, by the names of their
	 * secrets.
	 */
	private final Map<String, OutgoingState> outgoing = new ConcurrentHashMap<>();

	/** The states of shards whose add has not counted yet. */
	private final Map<List<String>, Incoming> incoming = new ConcurrentHashMap<>();

	private final ScheduledThreadPoolExecutor background = new ScheduledThreadPoolExecutor(2,
			DaemonThreads.named("sm-states"));

	private final Map<String, Recorded> recorded = new ConcurrentHashMap<>();

	private final KeptStates kept;

	private final StateSearch search;

	private final FormerStates former;

	private volatile LastOwners owners = LastOwners.NONE;

	/** The session in which this instance last added a shard. */
	private volatile String ownerSession = "";

	private volatile Function<String, Duration> handlerTimeouts = (service) -> Duration.ofMinutes(1);

	private volatile boolean stopped;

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
		this.kept = new KeptStates(repository, this.report, () -> this.owners, this.background, this::withdraw);
		this.search = new StateSearch(this, this.kept);
		this.former = new FormerStates(this, this.search);
		this.background.setKeepAliveTime(5, TimeUnit.SECONDS);
		this.background.allowCoreThreadTimeOut(true);
	}

	/** Records the last owner of each shard in a store, below a prefix. */
	public void recordOwnersIn(CoordinationStore store, String prefix) {
		this.owners = new LastOwners(store, prefix);
	}

	/** Sets how long the handler of each service may take for a snapshot. */
	public void limitHandlers(Function<String, Duration> timeouts) {
		this.handlerTimeouts = timeouts;
	}

	public Duration handlerTimeout(Shard shard) {
		return this.handlerTimeouts.apply(shard.service());
	}

	LastOwners owners() {
		return this.owners;
	}

	SessionWitness witness() {
		return this.witness;
	}

	static List<String> key(Shard shard) {
		return List.of(shard.service(), name(shard));
	}

	/** Under another number of fixed shards, the same id is another shard. */
	static String name(Shard shard) {
		return (shard instanceof CountedShard counted && counted.generation() != 0)
				? shard.id() + "\0" + counted.generation() : shard.id();
	}

	public FormerStates former() {
		return this.former;
	}

	boolean isStopped() {
		return this.stopped;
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

	@Nullable String session() {
		return this.session.get();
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
		}
		if (survival != null || this.report.hasFaults()) {
			details.putAll(this.report.details());
		}
		return details;
	}

	/**
	 * Lets the next owner download a snapshot while this instance still owns the shard.
	 */
	public byte[] offer(Shard shard, StateBuffer snapshot) {
		return publish(shard, snapshot);
	}

	/** Deletes a snapshot that may have been offered. */
	public void withdraw(StateBuffer snapshot) {
		this.outgoing.values().removeIf((each) -> each.state() == snapshot);
		snapshot.delete();
	}

	/**
	 * Keeps a state for the next owner. That of a removed shard is deleted instead.
	 * @param shard the shard, which was dropped here
	 * @param state its state, or {@code null} if it has none
	 * @return the bytes for the next owner in the coordination store, or {@code null} if
	 * the shard was removed
	 */
	public byte @Nullable [] handOver(Shard shard, @Nullable StateBuffer state) throws IOException {
		return handOver(shard, StateCopy.leftAt(shard.epoch(), state));
	}

	private byte @Nullable [] handOver(Shard shard, StateCopy copy) throws IOException {
		StateBuffer state = copy.state();
		if (Tenure.isRemoved(shard)) {
			withdraw(copy);
			if (!erase(shard)) {
				// saved as soon as possible, and given to a next owner that asks
				this.kept.put(shard, StateCopy.leftAt(shard.epoch(), null), self(shard, shard.epoch(), false), false);
			}
			return null;
		}
		if (state != null && state.length() <= ShardCallback.MAX_STATE_BYTES - Handed.OVERHEAD) {
			byte[] small = state.open(0).readAllBytes();
			withdraw(state);
			return new Handed(copy.epoch(), Handed.Kind.BYTES, small).encode();
		}
		if (state != null) {
			this.kept.put(shard, copy, self(shard, copy.epoch(), false), true);
		}
		return refer(shard, copy);
	}

	/** Lets a later shard of the same name start anew. */
	private boolean erase(Shard shard) {
		try {
			this.repository.erase(shard);
			this.owners.set(shard, null);
			return true;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		catch (IOException | RuntimeException ex) {
			logger.warn("Could not delete the state of the removed shard '{}'. Retrying: {}", shard.id(),
					ex.toString());
		}
		return false;
	}

	private void withdraw(StateCopy copy) {
		if (copy.state() != null) {
			withdraw(copy.state());
		}
	}

	private byte[] refer(Shard shard, StateCopy copy) {
		StateBuffer state = copy.state();
		return ((state != null) ? new Handed(copy.epoch(), Handed.Kind.REFERENCE, publish(shard, state))
				: new Handed(copy.epoch(), Handed.Kind.NONE, new byte[0]))
			.encode();
	}

	/** Lets a next owner read a kept state. Returns no bytes if there is none. */
	byte[] offerKept(String service, String id) {
		Shard shard = this.kept.shard(service, id);
		StateCopy copy = (shard != null) ? this.kept.get(shard) : null;
		return (shard != null && copy != null) ? refer(shard, copy) : new byte[0];
	}

	/** A state that was offered keeps its secret, so that its download can resume. */
	private byte[] publish(Shard shard, StateBuffer state) {
		StateSecret secret = this.outgoing.values()
			.stream()
			.filter((each) -> each.state() == state)
			.map(OutgoingState::secret)
			.findAny()
			.orElseGet(StateSecret::random);
		StateReference reference = new StateReference(this.source.get(), secret, state.length(), state.checksum(),
				Instant.now(), Objects.requireNonNullElse(this.session.get(), ""));
		this.outgoing.put(secret.name(), new OutgoingState(shard, secret, state));
		return reference.encode();
	}

	/**
	 * Returns the newest state of a shard, and the same again if its add is repeated.
	 * Blocks until it is complete.
	 * @param shard the shard, which is about to be added
	 * @param handed the bytes from the coordination store, or {@code null}
	 * @return the state, or {@code null} if there is none
	 * @throws IOException if it currently cannot be read
	 */
	public @Nullable StateBuffer take(Shard shard, byte @Nullable [] handed) throws IOException, InterruptedException {
		Incoming known = this.incoming.get(key(shard));
		if (known == null || known.epoch() != shard.epoch()) {
			StateSearch.Result found = this.former.inherit(shard, this.search.find(shard, handed));
			this.outgoing.values().removeIf((each) -> each.state() == found.copy().state());
			discard(this.incoming.put(key(shard), new Incoming(shard.epoch(), found, false)));
			return found.copy().state();
		}
		return known.found().copy().state();
	}

	/** Whether a shard may have a state although none was handed over. */
	public boolean mayHave(Shard shard) {
		return this.repository.hasStore() || this.kept.get(shard) != null
				|| (shard instanceof CountedShard counted && counted.formerCount() > 0) || isRecorded(shard.service());
	}

	/** One request serves the adds of a moment, because most services have no state. */
	private boolean isRecorded(String service) {
		CompletableFuture<Boolean> any = this.recorded
			.compute(service, (name, known) -> (known != null && known.until().isAfter(Instant.now())) ? known
					: new Recorded(this.owners.any(name), Instant.now().plus(RETRY_DELAY)))
			.any();
		return Futures.await(any, Duration.ofSeconds(1)) && any.getNow(false);
	}

	/**
	 * Reads a handed state.
	 * @param trusted whether the other instance is known to use this store
	 * @return a copy that the caller deletes, or {@code null} if it is no longer served
	 */
	@Nullable StateCopy read(Shard shard, Handed handed, boolean trusted) throws IOException, InterruptedException {
		if (handed.kind() == Handed.Kind.NONE) {
			return StateCopy.leftAt(handed.epoch(), null);
		}
		StateBuffer state = new StateBuffer();
		if (handed.kind() == Handed.Kind.BYTES) {
			state.write(handed.content());
			return StateCopy.leftAt(handed.epoch(), state);
		}
		StateReference reference = StateReference.decode(handed.content());
		OutgoingState own = this.outgoing.get(reference.secret().name());
		if (own != null) {
			own.state().open(0).transferTo(state);
			return StateCopy.leftAt(handed.epoch(), state);
		}
		StateBuffer fetched = trusted ? this.downloads.fetch(shard, reference) : download(shard, reference);
		if (fetched == null) {
			return null;
		}
		this.downloads.release(shard);
		return StateCopy.leftAt(handed.epoch(), fetched);
	}

	@Nullable StateBuffer download(Shard shard, StateReference reference) throws IOException, InterruptedException {
		this.witness.awaitConfirmed(reference.sessionId());
		return isOriginal(reference) ? this.downloads.fetch(shard, reference) : null;
	}

	/**
	 * Notes that the handler has added a shard. Call it before the add returns. Older
	 * copies are deleted once the add has counted.
	 * @param handed the bytes from the coordination store, or {@code null}
	 * @param leavesState whether the drop will {@linkplain #handOver hand over} a state
	 * @throws IOException if the shard must not be served yet
	 */
	public void taken(Shard shard, byte @Nullable [] handed, boolean leavesState)
			throws IOException, InterruptedException {
		Incoming before = this.incoming.get(key(shard));
		if (before == null) {
			// the handler takes no state
			confirm((handed != null) ? Handed.decode(handed, shard.epoch()) : null);
			return;
		}
		StateSearch.Result found = before.found();
		// before the write, whose outcome may be unknown
		Incoming added = new Incoming(shard.epoch(), found, true);
		this.incoming.put(key(shard), added);
		if (found.loss() != null && !before.recorded()) {
			this.report.lost(shard, found.loss());
		}
		if (!leavesState && found.copy().state() == null && (found.last() != null || found.loss() != null)) {
			// no drop will replace an older state
			this.repository.save(shard, StateCopy.leftAt(shard.epoch() - 1, null));
		}
		if (leavesState) {
			record(shard, found.last() == null && found.copy().epoch() == 0 && found.loss() == null);
		}
		else if (found.last() != null) {
			this.owners.set(shard, null);
		}
		// without a last owner, the coordination store may forget this one as well
		boolean saved = !leavesState || (found.last() == null && saveStart(shard, found.copy()));
		Tenure.accepted(shard).thenRun(() -> {
			if (this.incoming.remove(key(shard), added)) {
				this.kept.supersede(shard, new LastOwner(shard.epoch(), false, "", ""));
				finish(shard, found, !saved);
			}
		});
	}

	/** Notes that a shard that was added without a state will leave one after all. */
	public void own(Shard shard) {
		try {
			record(shard, false);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		catch (IOException ex) {
			logger.warn("Could not record that shard '{}' has state, so a crash would not show as a loss: {}",
					shard.id(), ex.toString());
		}
	}

	private void record(Shard shard, boolean first) throws IOException, InterruptedException {
		this.ownerSession = Objects.requireNonNullElse(this.session.get(), this.ownerSession);
		this.owners.set(shard, self(shard, shard.epoch(), first));
	}

	private LastOwner self(Shard shard, long epoch, boolean first) {
		return new LastOwner(epoch, first, this.ownerSession,
				Objects.requireNonNullElse(this.offers.published(shard.service()), ""));
	}

	/** Deletes the older copies without blocking. */
	private void finish(Shard shard, StateSearch.Result found, boolean save) {
		this.downloads.forget(shard);
		if (found.source() != null) {
			this.client.taken(found.source());
		}
		if (found.copy().state() != null || this.repository.hasStore()) {
			this.background.execute(
					save ? () -> saveAndDelete(shard, found.copy(), RETRY_DELAY.toMillis()) : found.copy()::delete);
		}
	}

	private void saveAndDelete(Shard shard, StateCopy start, long retryMillis) {
		if (saveStart(shard, start) || !shard.held()) {
			start.delete();
			return;
		}
		long next = Math.min(2 * retryMillis, MAX_RETRY_DELAY.toMillis());
		this.background.schedule(() -> saveAndDelete(shard, start, next), retryMillis, TimeUnit.MILLISECONDS);
	}

	/**
	 * Saves the state that an owner starts with as its first snapshot. So a crash does
	 * not bring back the state of an even earlier owner, and shows as a loss.
	 * @return whether nothing is left to save
	 */
	private boolean saveStart(Shard shard, StateCopy copy) {
		try {
			if (!this.stopped) {
				this.repository.save(shard, new StateCopy(new Version(shard.epoch(), false), copy.state()));
			}
			return true;
		}
		catch (IOException | RuntimeException ex) {
			logger.atLevel(shard.held() ? Level.WARN : Level.DEBUG)
				.log("Could not save the state of shard '{}' in 'sm.shards.state-store': {}", shard.id(),
						ex.toString());
			return false;
		}
	}

	private void confirm(@Nullable Handed handed) {
		if (handed != null && handed.kind() == Handed.Kind.REFERENCE) {
			StateReference reference = StateReference.decode(handed.content());
			if (!forget(reference.secret().name()) && reference.source() != null && isOriginal(reference)) {
				this.client.taken(reference);
			}
		}
	}

	/** Saves a state that could not be added, because all instances may fail alike. */
	public void rescue(Shard shard) throws IOException {
		Incoming state = this.incoming.get(key(shard));
		if (state != null && state.found().loss() == null && shard.held()) {
			this.repository.save(shard, state.found().copy());
		}
	}

	/**
	 * Hands over the state that a shard was to be added with, if no add has counted. What
	 * the handler has made of it may be incomplete.
	 * @return the bytes for the next owner, or {@code null} if there is no such state
	 */
	public byte @Nullable [] passOn(Shard shard) throws IOException {
		Incoming state = this.incoming.remove(key(shard));
		if (state == null) {
			return null;
		}
		StateCopy copy = state.found().copy();
		if (state.recorded() || Tenure.isRemoved(shard)) {
			return handOver(shard, copy.state());
		}
		if (copy.version().last() && copy.epoch() > 0) {
			return handOver(shard, copy);
		}
		// a snapshot stays in the state store
		copy.delete();
		return null;
	}

	/**
	 * Keeps a state that has no next owner yet, and saves it in the state store. This
	 * instance uses it again, or gives it to a next owner that asks.
	 * @param handed the bytes that the next owner would have received
	 */
	public void keep(Shard shard, byte[] handed) throws IOException, InterruptedException {
		Handed state = Handed.decode(handed, shard.epoch());
		StateCopy known = this.kept.get(shard);
		boolean here = known != null && known.isCompleteAt(state.epoch());
		boolean elsewhere = !here && state.kind() == Handed.Kind.REFERENCE;
		StateCopy copy = here ? known : (elsewhere && !this.repository.hasStore()) ? null : read(shard, state, false);
		if (copy != null && this.kept.put(shard, copy, self(shard, copy.epoch(), false), false) && elsewhere) {
			confirm(state);
		}
	}

	/** Deletes what was received for a shard that is no longer here. */
	public void forgetIncoming(Shard shard) {
		this.downloads.forget(shard);
		discard(this.incoming.remove(key(shard)));
		this.report.clear(shard);
	}

	private static void discard(@Nullable Incoming state) {
		if (state != null) {
			state.found().copy().delete();
		}
	}

	/**
	 * Deletes a state that the next owner has received, and returns whether it was here.
	 */
	boolean forget(String name) {
		OutgoingState forgotten = this.outgoing.remove(name);
		if (forgotten != null) {
			this.kept.confirmed(forgotten.shard(), forgotten.state());
			forgotten.state().delete();
		}
		return forgotten != null;
	}

	@Nullable OutgoingState find(String name) {
		return this.outgoing.get(name);
	}

	/**
	 * Waits until the states that this instance keeps are with their next owners or in
	 * the state store, and reports the others as lost.
	 */
	public void awaitTaken(Duration budget) {
		pause(budget);
		discardKept(false);
	}

	/** Waits like {@link #awaitTaken}, but keeps the other states for the next start. */
	public void pause(Duration budget) {
		this.stopped = true;
		this.kept.handOff(budget);
	}

	public void resume() {
		this.stopped = false;
	}

	/**
	 * Deletes the states that a pause has kept, and reports their loss.
	 * @param expected whether they are meant to end here unless there is a state store
	 */
	public void discardKept(boolean expected) {
		this.kept.discard(expected);
		this.outgoing.keySet().forEach(this::forget);
	}

	/** Whether any shard of a service has a last owner. */
	private record Recorded(CompletableFuture<Boolean> any, Instant until) {

	}

	/**
	 * State that other instances can read.
	 *
	 * @param secret the secret that gives access to the state
	 */
	record OutgoingState(Shard shard, StateSecret secret, StateBuffer state) {

	}

	/**
	 * State that a shard is being added with.
	 *
	 * @param recorded whether this instance may be recorded as the last owner
	 */
	private record Incoming(long epoch, StateSearch.Result found, boolean recorded) {

	}

}
