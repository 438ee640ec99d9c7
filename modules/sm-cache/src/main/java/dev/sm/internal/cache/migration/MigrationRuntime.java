package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.MembershipListener;
import dev.sm.internal.coordination.session.SessionDriver;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;

/**
 * The thread, the clock and the session with which all pools of an instance take part in
 * migrations. {@code Pools} adds a participant for each sharded pool, and then starts the
 * runtime.
 */
public final class MigrationRuntime implements AutoCloseable {

	private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

	private final EventLoop loop = new EventLoop("sm-pools");

	private final String participantId;

	/**
	 * Tells this run from an earlier one with the same participant id, in the names of
	 * connections and in the tokens of moved keys.
	 */
	private final String instanceId = UUID.randomUUID().toString().substring(0, 8);

	private final SessionDriver sessions;

	private final Map<String, MigrationParticipant> participants = new LinkedHashMap<>();

	private final Map<String, Guard> guards = new LinkedHashMap<>();

	public MigrationRuntime(CoordinationStore store, String participantId, Duration sessionTtl) {
		this.participantId = participantId;
		this.sessions = new SessionDriver(store, sessionTtl, this.loop);
	}

	/** Returns the name of this instance's connections to the nodes of a pool. */
	public String connections(PoolNames names) {
		return names.connections() + PoolNames.encode(this.participantId) + ":" + this.instanceId;
	}

	/**
	 * Returns a connection guard for a pool that has no participant yet.
	 */
	public Guard guard(PoolNames names) {
		return new Guard(names.encoded(), connections(names));
	}

	public MigrationSupport support(PoolNames names, byte[] prefix, @Nullable Integer rate, Duration timeout) {
		KeyMover mover = new KeyMover(this.instanceId, timeout, this.loop::later);
		KeyspaceScan scan = KeyspaceScan.of(names.encoded(), prefix, rate, this.loop::later);
		return new MigrationSupport(names.encoded(), mover, scan, rate, this.loop, this.loop::later,
				this.loop::nowNanos);
	}

	public void add(String pool, MigrationParticipant participant, Guard guard) {
		this.participants.put(pool, participant);
		this.guards.put(pool, guard);
		guard.participant.complete(participant);
	}

	public void addListener(MembershipListener listener) {
		this.sessions.addListener(listener);
	}

	public void start() {
		this.participants.values().forEach(MigrationParticipant::start);
		this.sessions.addListener(new MembershipListener() {

			@Override
			public void began(SessionValidity session) {
				MigrationRuntime.this.participants.values().forEach((participant) -> participant.began(session.id()));
			}

			@Override
			public void ended(SessionValidity session, String reason) {
				MigrationRuntime.this.participants.values().forEach(MigrationParticipant::ended);
			}

		});
		this.sessions.start();
	}

	public @Nullable MigrationParticipant participant(String pool) {
		return this.participants.get(pool);
	}

	public @Nullable Guard guardOf(String pool) {
		return this.guards.get(pool);
	}

	@Override
	public void close() {
		this.loop.execute(() -> this.participants.values().forEach(MigrationParticipant::stop));
		Futures.await(this.sessions.stop().toCompletableFuture(), CLOSE_TIMEOUT);
		this.loop.close(CLOSE_TIMEOUT.toNanos());
	}

	/**
	 * Asks the pool's participant whether a connection may be used. The first connections
	 * are needed to find the initial phase, before the participant exists. The guard
	 * admits those immediately, and remembers their records.
	 */
	public static final class Guard implements ConnectionGuard {

		private final String pool;

		private final String name;

		private final CompletableFuture<MigrationParticipant> participant = new CompletableFuture<>();

		/**
		 * The records seen by the first connections, or {@code null} once the participant
		 * decides.
		 */
		private @Nullable List<NodeRecord> earlyRecords = new ArrayList<>();

		private Guard(String pool, String name) {
			this.pool = pool;
			this.name = name;
		}

		@Override
		public String pool() {
			return this.pool;
		}

		@Override
		public String connectionName() {
			return this.name;
		}

		@Override
		public synchronized CompletionStage<Void> admit(Optional<NodeRecord> record) {
			if (this.earlyRecords == null) {
				return this.participant.thenCompose((started) -> started.admit(record));
			}
			record.ifPresent(this.earlyRecords::add);
			return CompletableFuture.completedFuture(null);
		}

		/**
		 * Makes further connections wait for the participant's decision, and returns the
		 * records of those that were admitted unchecked. The caller must read the phase
		 * after this call, and must not start in a phase that is behind these records.
		 */
		synchronized List<NodeRecord> endEarlyAdmission() {
			List<NodeRecord> records = (this.earlyRecords != null) ? this.earlyRecords : List.of();
			this.earlyRecords = null;
			return records;
		}

	}

}
