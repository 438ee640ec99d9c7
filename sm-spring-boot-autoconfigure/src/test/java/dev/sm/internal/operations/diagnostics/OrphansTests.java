package dev.sm.internal.operations.diagnostics;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.internal.call.Instances;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.StoredNames;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.operations.diagnostics.Orphans.Orphan;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.state.StateRuntime;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.transaction.FencedTransactions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

/** Two releases with different names for a state and an inbox, on one database. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class OrphansTests {

	private final Instances instances = new Instances();

	private final String database = "jdbc:h2:mem:" + UUID.randomUUID();

	@AfterEach
	void close() {
		this.instances.close();
	}

	// https://github.com/kagkarlsson/db-scheduler/issues/61
	@Test
	void formerNamesAreReportedOnceTheirLastInstanceHasStopped(CapturedOutput output) {
		ConfigurableApplicationContext old = start("old");
		List.of("ada", "bob").forEach(old.getBean(Release.class)::store);
		ConfigurableApplicationContext next = start("next");
		Orphans ofOld = finderOf(old);
		Orphans ofNext = finderOf(next);
		ofOld.tick();
		IntStream.range(0, 30).forEach((tick) -> ofNext.tick());
		assertThat(ofNext.list()).isEmpty();
		assertThat(output).doesNotContain("no running instance declares");

		old.close();
		next.getBean(Release.class).store("ada");
		IntStream.range(0, 3).forEach((tick) -> ofNext.tick());
		assertThat(ofNext.list()).containsExactly(new Orphan("state", "shop", "old-carts", 2),
				new Orphan("inbox", "shop", "old-reminders", 2));
		assertThat(output).contains("The state 'old-carts' of service 'shop' has 2 rows", "The inbox 'old-reminders'");

		next.getBean(JdbcClient.class).sql("delete from sm_message").update();
		IntStream.range(0, 20).forEach((tick) -> ofNext.tick());
		assertThat(ofNext.list()).extracting(Orphan::name).containsExactly("old-carts");
	}

	@Test
	void orphanInboxIsDiscardedUnlessAnInstanceHasDeclaredItSinceTheSearch() {
		ConfigurableApplicationContext old = start("old");
		IntStream.range(0, 510).forEach((user) -> old.getBean(Release.class).store("user" + user));
		ConfigurableApplicationContext next = start("next");
		old.close();
		next.getBean(Release.class).store("ada");
		Orphans orphans = finderOf(next);
		IntStream.range(0, 3).forEach((tick) -> orphans.tick());

		ConfigurableApplicationContext rolledBack = start("old");
		finderOf(rolledBack).tick();
		assertThat(orphans.list()).extracting(Orphan::name).contains("old-reminders");
		assertThat(orphans.discardInbox("old-reminders", null)).isZero();

		rolledBack.close();
		assertThatIllegalArgumentException().isThrownBy(() -> orphans.discardInbox("old-reminders", "509"));
		assertThat(orphans.discardInbox("old-reminders", "510")).isEqualTo(510);
		assertThat(orphans.discardInbox("next-reminders", null)).isZero();
		assertThat(orphans.list()).extracting(Orphan::name).containsExactly("old-carts");
		assertThat(next.getBean(MessageRuntime.class).status("next-reminders").laterTimers()).isOne();
	}

	private ConfigurableApplicationContext start(String release) {
		return this.instances.start(release, List.of(DatabaseBeans.class, Release.class), "database=" + this.database,
				"sm.coordination.type=local", "sm.removed-names=old-carts,old-reminders");
	}

	/** Returns a finder that ticks only when the test says so. */
	private static Orphans finderOf(ConfigurableApplicationContext instance) {
		StoredNames stored = new StoredNames((JdbcFencedTransactions) instance.getBean(FencedTransactions.class),
				instance.getBean(Schema.class));
		ShardingRuntime runtime = instance.getBean(ShardingRuntime.class);
		await().until(() -> runtime.status().valid());
		return new Orphans(runtime, instance.getBean(StateRuntime.class), instance.getBean(MessageRuntime.class),
				stored, () -> instance.getBean(MessageTable.class), "shop");
	}

	static class Release {

		private final KeyedState<String> carts;

		private final Inbox<String> reminders;

		Release(KeyedStates states, Inboxes inboxes, @Value("${sm.participant.id}") String release) {
			this.carts = states.durable(release + "-carts", String.class);
			this.reminders = inboxes.transactional(release + "-reminders", String.class, Delivery::key);
		}

		void store(@ShardKey String user) {
			this.carts.update(user, (none) -> "tea");
			this.reminders.schedule(user, "tea", Instant.now().plus(Duration.ofDays(1)));
		}

	}

}
