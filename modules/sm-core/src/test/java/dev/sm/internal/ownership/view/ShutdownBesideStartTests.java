package dev.sm.internal.ownership.view;

import java.time.Duration;

import dev.sm.internal.simulation.TestSettings;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Tests of the only instance that stops at about the time when another one starts. */
class ShutdownBesideStartTests {

	private static final Duration BUDGET = Duration.ofSeconds(30);

	private final ScriptedCluster cluster = new ScriptedCluster(TestSettings.service("orders", 1));

	private final ScriptedCluster.Member old = this.cluster.start("p1");

	@Test
	void shardMovesToAnInstanceThatTheWatchHasNotReportedYet() {
		this.old.watchLate();
		this.cluster.start("p2");
		this.old.stop(BUDGET);
		assertThat(this.old.heldShards()).containsExactly("0");
		this.old.arrive();
		assertThat(this.cluster.trace()).contains("p2 ADD 0 held");
		assertThat(this.old.actions()).contains(new ServiceAction.Stopped());
	}

	@Test
	void shutdownEndsIfThatInstanceIsGoneAgain() {
		this.old.watchLate();
		ScriptedCluster.Member next = this.cluster.start("p2");
		this.old.stop(BUDGET);
		this.cluster.endSession(next.crash());
		this.old.arrive();
		assertThat(this.old.actions()).contains(new ServiceAction.Stopped());
	}

	@Test
	void shutdownEndsIfAnInstanceStartsDuringTheLastDrop() {
		this.old.holdBack("DROP 0");
		this.old.stop(BUDGET);
		ScriptedCluster.Member next = this.cluster.start("p2");
		this.old.letReturn("DROP 0");
		assertThat(this.old.actions()).contains(new ServiceAction.Stopped());
		assertThat(next.heldShards()).containsExactly("0");
	}

	@Test
	void unreadableRegistrationDoesNotDelayTheShutdown() {
		this.old.watchLate();
		this.cluster.write("participants/stranger", "garbage");
		this.old.stop(BUDGET);
		assertThat(this.old.actions()).contains(new ServiceAction.Stopped());
	}

}
