package dev.sm.internal.operations.diagnostics;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

import dev.sm.coordination.Keys;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.fence.StoredNames;
import dev.sm.internal.fence.StoredNames.Kind;
import dev.sm.internal.fence.StoredNames.Name;
import dev.sm.internal.keyed.sql.PortableName;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.state.StateRuntime;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.Assert;

/**
 * Finds the <em>orphans</em>: states and inboxes that have rows, and that no running
 * instance declares, as after a rollback. Each instance publishes its names in the
 * coordination store for as long as its session lasts. So in a rolling update, the names
 * of the other release are no orphans. Starts no thread; any thread may call
 * {@link #list()} and {@link #discardInbox}.
 */
public final class Orphans {

	/** How often {@link #tick()} must be called. */
	public static final Duration TICK_INTERVAL = Duration.ofSeconds(3);

	private static final Logger logger = LoggerFactory.getLogger(Orphans.class);

	/** The ticks between two searches, unless the last one has left a name undecided. */
	private static final int TICKS_BETWEEN_SEARCHES = 20;

	/**
	 * How many searches in a row must find a name undeclared. An instance that has just
	 * got its session needs a tick to publish its names.
	 */
	private static final int CONFIRMATIONS = 3;

	private final ShardingRuntime runtime;

	private final StateRuntime states;

	private final MessageRuntime messages;

	private final StoredNames stored;

	private final Supplier<MessageTable> messageTable;

	private final String service;

	/** The store's key below which the instances publish their names. */
	private final String prefix;

	/**
	 * The undeclared names, each with the number of searches in a row that found it so.
	 */
	private volatile Map<Name, Integer> undeclared = Map.of();

	/** The session and the names that this instance has last published. */
	private List<String> published = List.of();

	private int ticksUntilSearch;

	/**
	 * Creates a finder that knows no orphan yet.
	 * @param messageTable asked only for a discard, because that may create the table
	 * @param service the application's own service, to which its inboxes belong
	 */
	public Orphans(ShardingRuntime runtime, StateRuntime states, MessageRuntime messages, StoredNames stored,
			Supplier<MessageTable> messageTable, String service) {
		this.runtime = runtime;
		this.states = states;
		this.messages = messages;
		this.stored = stored;
		this.messageTable = messageTable;
		this.service = service;
		this.prefix = Keys.child(Keys.child(runtime.prefix(), service), "declared");
	}

	/**
	 * Publishes this instance's names if needed, and searches if that is due. It may
	 * block, and its calls must not overlap.
	 */
	public void tick() {
		MembershipStatus status = this.runtime.status();
		String session = status.sessionId();
		if (!status.valid() || session == null) {
			return;
		}
		try {
			Set<String> own = ownNames();
			publish(session, String.join("\n", own));
			if (--this.ticksUntilSearch <= 0) {
				search(own);
			}
		}
		catch (RuntimeException ex) {
			logger.debug("Could not look for states and inboxes that no instance declares", ex);
		}
	}

	StoredNames stored() {
		return this.stored;
	}

	String prefix() {
		return this.prefix;
	}

	Set<String> ownNames() {
		Set<String> lines = new TreeSet<>();
		this.messages.names().forEach((inbox) -> lines.add(line(new Name(Kind.INBOX, this.service, inbox))));
		for (String service : this.runtime.services()) {
			this.states.names(service).forEach((state) -> lines.add(line(new Name(Kind.STATE, service, state))));
		}
		return lines;
	}

	/** Returns a name as it is published. Other releases compare this text. */
	static String line(Name name) {
		return name.kind() + " " + name.name() + " " + PortableName.of(name.service());
	}

	private void publish(String session, String names) {
		if (!this.published.equals(List.of(session, names))) {
			// hash the session id, because it may have characters that a key must not
			// have
			Transaction put = Transaction.builder()
				.put(Keys.child(this.prefix, RowHash.of(session)), names, session)
				.build();
			this.runtime.store().commit(put).toCompletableFuture().join();
			this.published = List.of(session, names);
		}
	}

	private void search(Set<String> own) {
		List<Name> foreign = this.runtime.services()
			.stream()
			.flatMap((service) -> this.stored.list(service).stream())
			.filter((name) -> !own.contains(line(name)))
			.toList();
		Set<String> declared = foreign.isEmpty() ? Set.of() : readPublishedNames();
		Map<Name, Integer> found = new LinkedHashMap<>();
		for (Name name : foreign) {
			if (!declared.contains(line(name))) {
				int searches = this.undeclared.getOrDefault(name, 0) + 1;
				found.put(name, searches);
				if (searches == CONFIRMATIONS) {
					logger.warn(
							"The {} '{}' of service '{}' has {} rows, but no running instance declares it, so nothing reads "
									+ "them. Declare it under that name again, or delete its rows",
							name.kind(), name.name(), name.service(), this.stored.count(name));
				}
			}
		}
		this.undeclared = found;
		this.ticksUntilSearch = foreign.stream().allMatch(this::isOrphan) ? TICKS_BETWEEN_SEARCHES : 1;
	}

	private Set<String> readPublishedNames() {
		return names(this.runtime.store().list(this.prefix).toCompletableFuture().join());
	}

	static Set<String> names(Snapshot instances) {
		return instances.entries().stream().flatMap((entry) -> entry.value().lines()).collect(Collectors.toSet());
	}

	private boolean isOrphan(Name name) {
		return this.undeclared.getOrDefault(name, 0) >= CONFIRMATIONS;
	}

	/** Returns the orphans of the last search, and asks the database for their rows. */
	public List<Orphan> list() {
		return this.undeclared.keySet()
			.stream()
			.filter(this::isOrphan)
			.map((name) -> new Orphan(name.kind().toString(), name.service(), name.name(), this.stored.count(name)))
			.filter((orphan) -> orphan.rows() > 0)
			.toList();
	}

	/**
	 * Deletes the rows of an inbox if it is an orphan, and counts them. The last search
	 * may be a minute old, so before each transaction it asks whether an instance
	 * declares the inbox now.
	 * @param version the number of rows that the operator has seen, or {@code null}
	 * @throws IllegalArgumentException if the inbox has another number now
	 */
	public long discardInbox(String inbox, @Nullable String version) {
		Name name = new Name(Kind.INBOX, this.service, inbox);
		Assert.isTrue(version == null || version.equals(String.valueOf(this.stored.count(name))),
				"the inbox's rows have changed since they were shown. Look at them again");
		long total = 0;
		while (isOrphan(name) && !readPublishedNames().contains(line(name))) {
			int removed = this.messageTable.get().bulk().removeSome(inbox);
			if (removed == 0) {
				break;
			}
			total += removed;
		}
		return total;
	}

	/**
	 * An orphan, as operators see it.
	 *
	 * @param kind {@code state} or {@code inbox}
	 * @param rows its values, or its messages and timers, counted up to a million
	 */
	public record Orphan(String kind, String service, String name, long rows) {
	}

}
