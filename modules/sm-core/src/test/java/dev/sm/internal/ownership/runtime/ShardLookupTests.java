package dev.sm.internal.ownership.runtime;

import java.time.Duration;

import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.Instances.Instance;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static dev.sm.internal.ownership.runtime.Instances.SERVICE;
import static dev.sm.internal.ownership.runtime.Instances.eventually;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * What a call learns about the shard "door", which exists, and "attic", which does not.
 */
@Timeout(60)
class ShardLookupTests {

	private static final Duration LONG = Duration.ofMinutes(1);

	@AutoClose
	private final Instances instances = new Instances().with(TestSettings.service(SERVICE, 0)).withTtl(LONG);

	private final Instance owner = this.instances.start("owner");

	private final ShardLookup lookup = new ShardLookup(this.owner.runtime);

	@BeforeEach
	void addShard() {
		this.owner.manager().add(ShardSpec.of("door"));
		eventually().until(() -> this.instances.settled(1));
	}

	@Test
	void lookupOnTheOwnerReportsTheShardAsOwned() {
		assertThat(this.lookup.owns(SERVICE, "door")).isTrue();
		assertThat(this.lookup.owned(SERVICE)).extracting(Shard::id).containsExactly("door");
		assertThat(this.lookup.sessionOfOwner(SERVICE, "door")).isIn(this.owner.store.openSessions());
		assertThat(this.lookup.mayExistBlocking(SERVICE, "door")).isTrue();
	}

	@Test
	void shardThatIsMissingFromTheStoreDoesNotExist() {
		assertThat(this.lookup.owns(SERVICE, "attic")).isFalse();
		assertThat(this.lookup.sessionOfOwner(SERVICE, "attic")).isNull();
		assertThat(this.lookup.mayExistBlocking(SERVICE, "attic")).isFalse();
	}

	@Test
	void anyShardMayExistBeforeStartup() {
		Instance starting = this.instances.create(this.instances.settings("starting"), ShardCallback.NONE);
		assertThat(new ShardLookup(starting.runtime).mayExistBlocking(SERVICE, "attic")).isTrue();
	}

	@Test
	void lastInstanceHasNoSuccessorOnceItStops() {
		assertThat(this.lookup.hasNoSuccessor(SERVICE)).isFalse();
		this.owner.runtime.handOff(LONG);
		eventually().until(() -> this.lookup.hasNoSuccessor(SERVICE));
	}

	@Test
	void stoppingInstanceHasASuccessorIfAnotherOneRuns() {
		this.instances.start("next");
		eventually().until(() -> this.owner.manager().describe().participants().size() == 2);
		this.owner.runtime.handOff(LONG);
		assertThat(this.lookup.hasNoSuccessor(SERVICE)).isFalse();
	}

}
