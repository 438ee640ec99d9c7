package dev.sm.system.ledger;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.call.ShardKey;
import dev.sm.shard.Shard;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedStates;
import dev.sm.system.launcher.Waits;
import dev.sm.system.ledger.Event.Use;
import org.jspecify.annotations.Nullable;

/** Live objects that record each use, and their close. */
class Sessions {

	static final int KEYS = 16;

	/** These are closed as idle all the time, so that closes race with actions. */
	private final KeyedObjects<Session> brief;

	/** These are never idle, so only a fault ends them. */
	private final KeyedObjects<Session> lasting;

	Sessions(KeyedStates states, Journal journal) {
		this.brief = states.live("brief", (key) -> new Session(key, false, journal), Duration.ofMillis(1));
		this.lasting = states.live("lasting", (key) -> new Session(key, true, journal), Duration.ofDays(1));
	}

	CompletableFuture<Void> use(@ShardKey String key, @Nullable Shard shard) {
		String ownership = "shard %s, epoch %d".formatted(shard.id(), shard.epoch());
		this.brief.invoke(key, (session) -> session.record(ownership));
		this.lasting.invoke(key, (session) -> session.record(ownership));
		return CompletableFuture.completedFuture(null);
	}

	private record Session(String key, UUID id, boolean lasting, AtomicInteger steps,
			Journal journal) implements AutoCloseable {

		Session(String key, boolean lasting, Journal journal) {
			this(key, UUID.randomUUID(), lasting, new AtomicInteger(), journal);
		}

		Use record(@Nullable String ownership) {
			int entered = this.steps.incrementAndGet();
			// stands for work, so that actions would overlap without a lock
			Waits.sleep(1);
			Use use = new Use(Journal.now(), this.key, this.id, this.lasting, ownership, entered,
					this.steps.incrementAndGet());
			this.journal.add(use);
			return use;
		}

		@Override
		public void close() {
			record(null);
		}

	}

}
