package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.coordination.session.EventLoop;
import dev.sm.internal.coordination.session.MembershipListener;
import dev.sm.internal.coordination.session.SessionDriver;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;

/**
 * Driver of migrations, with the thread, the clock and the session that all pools of an
 * instance use to take part.
 */
public final class MigrationDriver implements AutoCloseable {

	/** The maximum time to wait for a step that takes only one turn of the loop. */
	public static final Duration PATIENCE = Duration.ofSeconds(10);

	private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(2);

	private final EventLoop loop = new EventLoop("sm-pools");

	private final String participant;

	private final String incarnation = UUID.randomUUID().toString().substring(0, 8);

	private final SessionDriver membership;

	private final Map<String, MigrationParticipant> members = new LinkedHashMap<>();

	private final Map<String, Guard> guards = new LinkedHashMap<>();

	public MigrationDriver(CoordinationStore store, String participant, Duration sessionTtl) {
		this.participant = participant;
		this.membership = new SessionDriver(store, sessionTtl, this.loop);
	}

	/** Returns the name of this instance's connections to the nodes of a pool. */
	public String connections(PoolNames names) {
		return names.connections() + PoolNames.encode(this.participant) + ":" + this.incarnation;
	}

	/**
	 * Returns a connection guard, which rejects connections until its pool has a
	 * participant.
	 */
	public Guard guard(PoolNames names) {
		return new Guard(names.encoded(), connections(names));
	}

	public MigrationSupport tools(PoolNames names, byte[] prefix, @Nullable Integer rate) {
		KeyMover mover = new KeyMover(names.encoded(), this.incarnation);
		KeyspaceScan survey = KeyspaceScan.of(names.encoded(), prefix, rate, this.loop::later);
		return new MigrationSupport(names.encoded(), mover, survey, rate, this.loop, this.loop::later, this.loop::now);
	}

	public void add(String pool, MigrationParticipant member, Guard guard) {
		this.members.put(pool, member);
		this.guards.put(pool, guard);
		guard.member = member;
	}

	public void start() {
		this.members.values().forEach(MigrationParticipant::start);
		this.membership.addListener(new MembershipListener() {

			@Override
			public void began(SessionValidity incarnation) {
				MigrationDriver.this.members.values().forEach((member) -> member.began(incarnation.id()));
			}

			@Override
			public void ended(SessionValidity incarnation, String reason) {
				MigrationDriver.this.members.values().forEach(MigrationParticipant::ended);
			}

		});
		this.membership.start();
	}

	public @Nullable MigrationParticipant member(String pool) {
		return this.members.get(pool);
	}

	public @Nullable Guard guardOf(String pool) {
		return this.guards.get(pool);
	}

	/** Returns the time of day, for operators. */
	public long timeOfDay() {
		return System.currentTimeMillis();
	}

	@Override
	public void close() {
		this.loop.execute(() -> this.members.values().forEach(MigrationParticipant::stop));
		Futures.await(this.membership.stop().toCompletableFuture(), Duration.ofNanos(CLOSE_NANOS));
		this.loop.close(CLOSE_NANOS);
	}

	/**
	 * Guard of connections, which asks the pool's participant whether a connection may be
	 * used.
	 */
	public static final class Guard implements ConnectionGuard {

		private final String pool;

		private final String name;

		private volatile @Nullable MigrationParticipant member;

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
		public CompletionStage<Void> admit(Optional<NodeRecord> record) {
			MigrationParticipant asked = this.member;
			return (asked != null) ? asked.admit(record)
					: CompletableFuture.failedFuture(new IllegalStateException("the pool has not started"));
		}

	}

}
