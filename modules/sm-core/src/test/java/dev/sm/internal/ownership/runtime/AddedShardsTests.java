package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.coordination.session.SessionEvent;
import dev.sm.internal.coordination.session.SessionStateMachine;
import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class AddedShardsTests {

	private final List<String> calls = new ArrayList<>();

	private final List<Runnable> drops = new ArrayList<>();

	private final SessionValidity session = validity();

	private final LosableShard seven = new LosableShard("orders", "7", 1);

	private Runnable whileAdding = () -> {
	};

	private long now = this.session.validUntilNanos();

	private final AddedShards shards = new AddedShards(new Handler(), this.drops::add, () -> this.now);

	@Test
	void endOfTheSessionDropsAShardOnce() throws Exception {
		this.shards.add(this.seven);
		this.seven.expireUnnoticed();
		this.shards.expire(this.session);
		this.shards.expire(this.session);
		this.drops.forEach(Runnable::run);
		this.shards.drop(this.seven);
		assertThat(this.calls).containsExactly("add", "drop");
		assertThat(this.shards.lateDrops()).isZero();
	}

	@Test
	void dropThatBeginsWhenAnotherInstanceMayHaveTheShardIsCounted() throws Exception {
		this.shards.add(this.seven);
		this.seven.expireUnnoticed();
		this.shards.expire(this.session);
		this.now = this.session.earliestExpiryNanos();
		this.drops.forEach(Runnable::run);
		assertThat(this.shards.lateDrops()).isOne();
	}

	@Test
	void shardThatIsStillOwnedStays() throws Exception {
		this.shards.add(this.seven);
		this.shards.expire(this.session);
		assertThat(this.drops).isEmpty();
	}

	@Test
	void shardThatWasLostBeforeItsTurnIsNotAdded() throws Exception {
		this.seven.expireUnnoticed();
		this.shards.add(this.seven);
		this.shards.drop(this.seven);
		assertThat(this.calls).isEmpty();
	}

	@Test
	void shardThatIsLostWhileItIsAddedIsDroppedAfterwards() throws Exception {
		this.whileAdding = () -> {
			this.seven.expireUnnoticed();
			this.shards.expire(this.session);
		};
		this.shards.add(this.seven);
		assertThat(this.drops).isEmpty();
		assertThat(this.calls).containsExactly("add", "drop");
	}

	@Test
	void endOfTheSessionSignalsTheLossBeforeTheDropHasAThread() throws Exception {
		this.shards.add(this.seven);
		this.seven.expireUnnoticed();
		this.shards.expire(this.session);
		assertThat(this.seven.lost().toCompletableFuture()).isDone();
	}

	private static SessionValidity validity() {
		SessionStateMachine session = new SessionStateMachine(Duration.ofSeconds(10));
		session.on(new SessionEvent.Start(), 0);
		session.on(new SessionEvent.Opened("s1", Duration.ofSeconds(10), 0), 0);
		return session.session().orElseThrow();
	}

	private final class Handler implements ShardCallback {

		@Override
		public void add(Shard shard) {
			AddedShardsTests.this.calls.add("add");
			AddedShardsTests.this.whileAdding.run();
		}

		@Override
		public void drop(Shard shard) {
			AddedShardsTests.this.calls.add("drop");
		}

	}

}
