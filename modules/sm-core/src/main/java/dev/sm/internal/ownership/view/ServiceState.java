package dev.sm.internal.ownership.view;

import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

import dev.sm.coordination.Entry;
import dev.sm.internal.ownership.Application;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.AssignmentDocumentBuilder;
import dev.sm.internal.ownership.document.CorruptDocumentException;
import dev.sm.internal.ownership.document.DocumentCodec;
import dev.sm.internal.ownership.document.PlacementIndex;
import dev.sm.internal.ownership.document.Registration;
import dev.sm.internal.ownership.document.ReportDocument;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.document.ShardMap;
import dev.sm.internal.ownership.document.StatusDocument;
import dev.sm.internal.ownership.document.StoredChunks;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.internal.ownership.document.Versioned;
import dev.sm.shard.ShardSpec;
import org.jspecify.annotations.Nullable;

/**
 * The parsed documents of a service, as this instance last saw them. The participant and
 * the controller read them on the event loop. Not thread-safe.
 * <p>
 * A key that cannot be parsed is listed in {@link #corrupt()}, and mostly treated as
 * absent. A registration or an assignment is replaced by a placeholder instead, because
 * its participant may still be running and holding shards.
 */
public final class ServiceState implements ServiceDocuments {

	private static final ReportDocument NO_REPORT = new ReportDocument(Map.of());

	private final ServiceKeys keys;

	private final Map<String, Versioned<Registration>> registrations = new TreeMap<>();

	private final Map<String, Versioned<StatusDocument>> statuses = new TreeMap<>();

	/** The stored status of each participant, even if it cannot be parsed. */
	private final Map<String, Entry> statusKeys = new TreeMap<>();

	private final Map<String, Versioned<AssignmentDocument>> assignments = new TreeMap<>();

	private final RequestedShards requested = new RequestedShards();

	private final Map<String, Versioned<String>> moves = new TreeMap<>();

	private final Set<String> drains = new TreeSet<>();

	private final Map<String, Set<String>> ended = new TreeMap<>();

	private final Map<String, String> corrupt = new TreeMap<>();

	private final PlacementIndex index = new PlacementIndex();

	private final ChunkedDocuments chunked = new ChunkedDocuments();

	private final int maxBytes;

	private ReportDocument report = NO_REPORT;

	private @Nullable Entry controller;

	private @Nullable Application application;

	private @Nullable Long lastEpoch;

	private long epochRevision;

	private long highestEpoch;

	private long generation;

	private long planVersion;

	private long assignmentVersion;

	private long version;

	/**
	 * @param documentBytes the maximum size of one key
	 */
	public ServiceState(ServiceKeys keys, int documentBytes) {
		this.keys = keys;
		// Sizes are computed from a document's entries alone, so leave some room for its
		// first line.
		this.maxBytes = documentBytes - documentBytes / 40;
	}

	/**
	 * Processes the change of one key.
	 * @param entry the current entry, or {@code null} if the key is absent
	 */
	public void apply(String key, @Nullable Entry entry) {
		ServiceKeys.Path path = this.keys.path(key);
		String name = path.name();
		this.version++;
		this.corrupt.remove(key);
		switch (path.kind()) {
			case "participants" -> applyRegistration(name, entry);
			case "status", "assignments" -> {
				if (!this.chunked.apply(key, name, entry)) {
					applyDocument(path, entry, null);
				}
			}
			case "specs", "moves" -> applyShardKey(path, entry);
			case "drains" -> applyDrain(name, entry != null);
			case "application" -> this.application = read(entry, DocumentCodec::readApplication);
			case "count" -> applyCount(entry);
			case "controller" -> this.controller = entry;
			case "epoch" -> applyEpoch(entry);
			case "report" -> this.report = Objects.requireNonNullElse(read(entry, ReportDocument::decode), NO_REPORT);
			default -> {
				// Ownership does not depend on other keys, such as the runs of jobs or
				// the keys of a later release.
			}
		}
	}

	private void applyShardKey(ServiceKeys.Path path, @Nullable Entry entry) {
		String shard = path.shardId();
		if (shard == null) {
			if (entry != null) {
				this.corrupt.put(entry.key(), "'" + path.name() + "' is not the encoded id of a shard");
			}
			return;
		}
		if (path.kind().equals("specs")) {
			applySpec(shard, entry);
		}
		else {
			putPlanInput(this.moves, shard, parseOrMarkCorrupt(entry, UserRequests::readMove, null));
		}
	}

	private void applyDocument(ServiceKeys.Path path, @Nullable Entry entry, @Nullable ChunkedDocument chunks) {
		if (path.kind().equals("status")) {
			applyStatus(path.name(), entry, chunks);
		}
		else {
			applyAssignment(path.name(), entry, chunks);
		}
	}

	/**
	 * Parses the chunked documents that have changed. Call it after a batch of changes
	 * has been {@linkplain #apply applied}.
	 * @param synced whether no change is known to be missing
	 * @param listener receives the keys of the documents that were read, or cannot be
	 * read
	 * @return whether all keys have to be listed again, because some are inconsistent
	 */
	public boolean settle(boolean synced, Consumer<String> listener) {
		return this.chunked.settle(synced, (head, document) -> applyChunked(head, document, null, listener),
				(head, reason) -> applyChunked(head, null, reason, listener));
	}

	private void applyChunked(Entry head, @Nullable ChunkedDocument document, @Nullable String fault,
			Consumer<String> listener) {
		this.version++;
		this.corrupt.remove(head.key());
		applyDocument(this.keys.path(head.key()), head, document);
		if (fault != null) {
			this.corrupt.put(head.key(), fault);
		}
		listener.accept(head.key());
	}

	private void applyRegistration(String id, @Nullable Entry entry) {
		Versioned<Registration> after = parseOrMarkCorrupt(entry, Registration::decode, (unreadable) -> Registration
			.unreadable(Objects.toString(unreadable.sessionId(), Registration.UNKNOWN)));
		putPlanInput(this.registrations, id, after);
		if (after != null) {
			sawEpoch(after.value().seenEpoch());
		}
	}

	private void applyStatus(String id, @Nullable Entry entry, @Nullable ChunkedDocument chunks) {
		putOrRemove(this.statusKeys, id, entry);
		Versioned<StatusDocument> after = parseOrMarkCorrupt(entry, (text) -> ChunkedDocument.read(text, chunks,
				StatusDocument.class, StatusDocument::decode, StatusDocument::join), null);
		Versioned<StatusDocument> before = putOrRemove(this.statuses, id, after);
		if (after == null) {
			this.ended.remove(id);
			return;
		}
		Set<String> ended = this.ended.computeIfAbsent(id, (any) -> new LinkedHashSet<>());
		after.value()
			.held()
			.differences((before != null) ? before.value().held() : StatusDocument.NONE_HELD, (shard, was, is) -> {
				ended.remove(shard);
				if (is != null) {
					sawEpoch(is.epoch());
					if (is.stage() == StatusDocument.Stage.ENDED) {
						ended.add(shard);
					}
				}
			});
	}

	private void applyAssignment(String id, @Nullable Entry entry, @Nullable ChunkedDocument chunks) {
		Versioned<AssignmentDocument> after = parseOrMarkCorrupt(
				entry, (text) -> ChunkedDocument.read(text, chunks, AssignmentDocument.class,
						AssignmentDocument::decode, AssignmentDocument::join),
				(unreadable) -> AssignmentDocument.unreadable());
		Versioned<AssignmentDocument> before = putOrRemove(this.assignments, id, after);
		entries(after).differences(entries(before), (shard, was, is) -> {
			this.index.set(id, shard, is);
			if (is != null) {
				sawEpoch(is.epoch());
			}
		});
		if (!haveSameValue(before, after)) {
			this.assignmentVersion++;
		}
		this.generation = Math.max(this.generation + 1, (after != null) ? after.revision() : 0);
	}

	/** The entries of an assignment document, or none if there is no document. */
	public static ShardMap<AssignmentDocument.Item> entries(@Nullable Versioned<AssignmentDocument> document) {
		return (document != null) ? document.value().entries() : AssignmentDocument.NOTHING;
	}

	private void applySpec(String shard, @Nullable Entry entry) {
		ShardSpec spec = read(entry, (text) -> UserRequests.readSpec(shard, text));
		if (this.requested.updateSpec(shard, spec, (entry != null) ? entry.value() : null)) {
			this.planVersion++;
		}
	}

	private void applyCount(@Nullable Entry entry) {
		if (this.requested.updateCount(read(entry, ShardCount::decode))) {
			this.planVersion++;
		}
	}

	private void applyDrain(String participant, boolean drained) {
		if (drained ? this.drains.add(participant) : this.drains.remove(participant)) {
			this.planVersion++;
		}
	}

	private void applyEpoch(@Nullable Entry entry) {
		this.lastEpoch = read(entry, DocumentCodec::readEpoch);
		this.epochRevision = (entry != null) ? entry.revision() : 0;
		if (this.lastEpoch != null) {
			sawEpoch(this.lastEpoch);
		}
	}

	private void sawEpoch(long epoch) {
		this.highestEpoch = Math.max(this.highestEpoch, epoch);
	}

	/** Updates a value that plans depend on, and notes whether it has changed. */
	private <T> void putPlanInput(Map<String, Versioned<T>> map, String name, @Nullable Versioned<T> after) {
		Versioned<T> before = putOrRemove(map, name, after);
		if (!haveSameValue(before, after)) {
			this.planVersion++;
		}
	}

	private static <T> boolean haveSameValue(@Nullable Versioned<T> before, @Nullable Versioned<T> after) {
		if (before == null || after == null) {
			return before == null && after == null;
		}
		return Objects.equals(before.value(), after.value());
	}

	private static <T> @Nullable T putOrRemove(Map<String, T> map, String name, @Nullable T after) {
		return (after != null) ? map.put(name, after) : map.remove(name);
	}

	/** Returns the value of a key, or {@code null} if it is absent or unreadable. */
	private <T> @Nullable T read(@Nullable Entry entry, Function<String, T> decode) {
		Versioned<T> read = parseOrMarkCorrupt(entry, decode, null);
		return (read != null) ? read.value() : null;
	}

	/**
	 * Parses an entry, or lists its key as corrupt.
	 * @param unreadable creates the placeholder for a corrupt entry. Without it, such an
	 * entry counts as absent
	 */
	private <T> @Nullable Versioned<T> parseOrMarkCorrupt(@Nullable Entry entry, Function<String, T> decode,
			@Nullable Function<Entry, T> unreadable) {
		if (entry == null) {
			return null;
		}
		try {
			return new Versioned<>(decode.apply(entry.value()), entry.revision());
		}
		catch (CorruptDocumentException ex) {
			this.corrupt.put(entry.key(), String.valueOf(ex.getMessage()));
			return (unreadable != null) ? new Versioned<>(unreadable.apply(entry), entry.revision()) : null;
		}
	}

	public ServiceKeys keys() {
		return this.keys;
	}

	/** The maximum size of a document in one key. */
	int maxBytes() {
		return this.maxBytes;
	}

	public ChunkedDocuments chunked() {
		return this.chunked;
	}

	/** Returns a builder for changes of a participant's assignment document. */
	public AssignmentDocumentBuilder draft(String participant) {
		return new AssignmentDocumentBuilder(this.assignments.get(participant),
				this.chunked.stored(this.keys.assignment(participant)), this.maxBytes);
	}

	/** The revision of the head of a document, whether it can be read or not. */
	public long headRevision(String key) {
		StoredChunks chunks = this.chunked.stored(key);
		if (chunks.isChunked()) {
			return chunks.revision();
		}
		ServiceKeys.Path path = this.keys.path(key);
		Entry status = path.kind().equals("status") ? this.statusKeys.get(path.name()) : null;
		if (status != null) {
			return status.revision();
		}
		Versioned<?> assignment = path.kind().equals("assignments") ? this.assignments.get(path.name()) : null;
		return (assignment != null) ? assignment.revision() : 0;
	}

	@Override
	public Map<String, Versioned<Registration>> registrations() {
		return this.registrations;
	}

	@Override
	public Map<String, Versioned<StatusDocument>> statuses() {
		return this.statuses;
	}

	@Override
	public Map<String, Versioned<AssignmentDocument>> assignments() {
		return this.assignments;
	}

	public RequestedShards requested() {
		return this.requested;
	}

	/** The moves that operators have requested: the target participant, by shard. */
	public Map<String, Versioned<String>> moves() {
		return this.moves;
	}

	/** The participants that operators have drained. */
	public Set<String> drains() {
		return this.drains;
	}

	/** The shards whose status asks for a higher epoch, by participant. */
	public Map<String, Set<String>> ended() {
		return this.ended;
	}

	/** The keys that cannot be read, with the reason. */
	public Map<String, String> corrupt() {
		return this.corrupt;
	}

	@Override
	public AssignmentDocument.@Nullable Item item(String participant, String shard) {
		return this.index.item(participant, shard);
	}

	public PlacementIndex index() {
		return this.index;
	}

	public ReportDocument report() {
		return this.report;
	}

	/** The number of fixed shards, or {@code null} if it was never set. */
	public @Nullable ShardCount count() {
		return this.requested.count();
	}

	/**
	 * The application that the service belongs to, or {@code null} if that key is absent
	 * or unreadable.
	 */
	public @Nullable Application application() {
		return this.application;
	}

	public @Nullable Entry controller() {
		return this.controller;
	}

	/** The last assigned epoch, or {@code null} if there is none that can be read. */
	public @Nullable Long epoch() {
		return this.lastEpoch;
	}

	public long epochRevision() {
		return this.epochRevision;
	}

	/** The highest epoch that this instance has seen, even if the store has lost it. */
	public long highestEpoch() {
		return this.highestEpoch;
	}

	public long generation() {
		return this.generation;
	}

	/**
	 * A counter that grows with every change that affects a plan, except for changes of
	 * owners.
	 */
	public long planVersion() {
		return this.planVersion;
	}

	/** A counter that grows whenever the content of an assignment document changes. */
	public long assignmentVersion() {
		return this.assignmentVersion;
	}

	/** A counter that grows with every change. */
	public long version() {
		return this.version;
	}

	public long registrationRevision(String participant) {
		Versioned<Registration> registration = this.registrations.get(participant);
		return (registration != null) ? registration.revision() : 0;
	}

}
