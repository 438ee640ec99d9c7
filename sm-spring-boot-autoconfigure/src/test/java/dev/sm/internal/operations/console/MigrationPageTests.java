package dev.sm.internal.operations.console;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import dev.sm.cache.MigrationMode;
import dev.sm.cache.MigrationStatus;
import dev.sm.cache.PoolDescription;
import dev.sm.cache.PoolDescription.NodeInfo;
import dev.sm.cache.PoolDescription.NodeState;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.ShardedTemplate;
import dev.sm.event.MigrationPhase;
import dev.sm.fixture.RedisServerFixture;
import dev.sm.internal.operations.console.ConsoleApplication.Nothing;
import dev.sm.internal.operations.operator.MigrationView;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An operator plans, begins, ends and aborts migrations in a real browser.
 */
@ExtendWith(OutputCaptureExtension.class)
class MigrationPageTests extends PageTestSupport {

	private static final Map<String, Integer> TWO = Map.of("n1", 100, "n2", 100, "n3", 0);

	private static final Map<String, Integer> THREE = Map.of("n1", 100, "n2", 100, "n3", 100);

	private static final List<String> KEYS = IntStream.range(0, 600).mapToObj((number) -> "key" + number).toList();

	@Test
	void beginsWhatWasPlannedLastAndEndsIt(CapturedOutput log) {
		try (ConsoleApplication application = openWithKeys()) {
			press("[data-plan]");
			type("[data-node=n3]", "200");
			fits("plan");
			press(CONFIRM);
			shows("#dialog", "Begin this migration", "n3 0 200");
			press("[data-action=back]");
			assertThat(browser.find("[data-node=n3]").getDomProperty("value")).isEqualTo("200");
			type("[data-node=n3]", " +0100 ");
			press(CONFIRM);
			shows("#dialog", "of the keys would get another node", "n3 0 100", "n1 n3", "n2 n3", "Active:");
			assertThat(browser.count("#dialog input")).isZero();
			assertThat(status(application).step()).isEqualTo(MigrationPhase.STABLE);
			fits("begin");

			press(CONFIRM);
			shows("#said", "The migration of pool default has begun");
			press("[data-end]");
			assertThat(status(application).to()).isEqualTo(THREE);
			assertThat(status(application).mode()).isEqualTo(MigrationMode.ACTIVE);
			assertThat(browser.count("[data-plan]")).isZero();
			assertThat(browser.text("#dialog")).doesNotContain("lost");
			fits("end-active");
			press(CONFIRM);
			awaitStable(application, THREE);
			assertThat(application.bean(ShardedTemplate.class).multiGet(KEYS, String.class)).hasSameSizeAs(KEYS);
			assertThat(log)
				.contains("through 'console': begin {mode=active, nodes=n1=100,n2=100,n3=100, pool=default}: DONE");
			assertThat(browser.errors()).isEmpty();
		}
	}

	@Test
	void namesWhatIsWrongWithAWeight() {
		try (ConsoleApplication application = openWithKeys()) {
			press("[data-plan]");
			for (String typed : List.of("1,000", "1.000", "1e3", "-1", "50%", "1 0", "1,n4=1")) {
				assertRejected("n3", typed, "the weight of n3 must be a whole number", "(was '" + typed + "')");
			}
			fits("plan-rejected");
			assertRejected("n3", " ", "the weight of n3 is missing");
			assertRejected("n3", "1000001", "n3", "between 0 and 1000000");
			assertRejected("n3", "0", "already has these weights");
			type("[data-node=n1]", "0");
			assertRejected("n2", "0", "at least one node");
			assertThat(status(application).to()).isEqualTo(TWO);
		}
	}

	private static void assertRejected(String node, String typed, String... cause) {
		type("[data-node=" + node + "]", typed);
		press(CONFIRM);
		shows("#dialog [role=alert]", cause);
	}

	@Test
	void doesNotBeginAPlanForWeightsThatThePoolNoLongerHas() {
		try (ConsoleApplication application = openWithKeys()) {
			plan("n1", "50");
			begin(application, MigrationMode.PASSIVE);
			application.bean(PoolMigrations.class).end("default");
			awaitStable(application, THREE);
			press(CONFIRM);
			shows("#dialog [role=alert]", "Not done: pool 'default' has changed since it was shown");
			fits("begin-stale");
			assertThat(status(application).to()).isEqualTo(THREE);
		}
	}

	@Test
	void asksWhetherAPoolWithoutAPrefixOwnsAllKeys() {
		try (RedisServerFixture one = RedisServerFixture.start();
				RedisServerFixture two = RedisServerFixture.start();
				RedisServerFixture store = RedisServerFixture.start();
				ConsoleApplication application = ConsoleApplication.startWithoutPool(Nothing.class,
						"sm.console.read-only=false", "sm.coordination.type=redis",
						"spring.data.redis.url=" + store.url(), "sm.cache.pools.default.nodes.n1.url=" + one.url(),
						"sm.cache.pools.default.nodes.n2.url=" + two.url())) {
			browser.open(application.url() + "/sm/console/#cache");
			plan("n2", "300");
			press(CONFIRM);
			shows("#dialog [role=alert]", "has no 'key-prefix'", "I confirm that n1 and n2 hold no data other than");
			assertThat(status(application).step()).isEqualTo(MigrationPhase.STABLE);
			fits("begin-owns-all-keys");
			browser.find("#dialog [type=checkbox]").click();
			press(CONFIRM);
			await().until(() -> status(application).to().equals(Map.of("n1", 100, "n2", 300)));
		}
	}

	@Test
	void saysWhatEndingAPassiveMigrationLoses() {
		try (ConsoleApplication application = openWithKeys()) {
			press("[data-plan]");
			type("[data-node=n3]", "100");
			browser.find("[value=passive]").click();
			press(CONFIRM);
			shows("#dialog", "Begin this migration", "Passive:");
			press(CONFIRM);
			press("[data-end]");
			shows("#dialog", "The keys that have not moved are lost permanently", "End and lose the keys");
			fits("end-passive");
			press(CONFIRM);
			awaitStable(application, THREE);
		}
	}

	@Test
	void anAbortThatIsConfirmedLateLeavesTheNextMigrationAlone() {
		try (ConsoleApplication application = openWithKeys()) {
			begin(application, MigrationMode.PASSIVE);
			press("[data-abort]");
			fits("abort");
			application.bean(PoolMigrations.class).abort("default");
			awaitStable(application, TWO);
			begin(application, MigrationMode.PASSIVE);
			press(CONFIRM);
			shows("#said", "Not done: pool 'default' has changed since it was shown");
			assertThat(status(application).to()).isEqualTo(THREE);

			awaitShown(status(application));
			operate("[data-abort]");
			shows("#said", "The migration of pool default is abort");
			awaitStable(application, TWO);
		}
	}

	@Test
	void anAbortingMigrationOffersNothingAndHasItsOwnRate() {
		try (ConsoleApplication application = ConsoleApplication.start(Scripted.class, "sm.console.read-only=false")) {
			Scripted source = application.bean(Scripted.class);
			source.show(MigrationPhase.RUN, MigrationMode.ACTIVE, 900, 100L, false);
			browser.open(application.url() + "/sm/console/#cache");
			shows(".migration", "900 of 1,000 keys moved.", "Abort", "End");
			source.show(MigrationPhase.SETTLE, MigrationMode.ACTIVE, 0, null, true);
			assertAborting("0 keys moved back.");
			source.show(MigrationPhase.RUN, MigrationMode.ACTIVE, 300, 600L, true);
			assertAborting("300 of 900 keys moved back.");
			source.show(MigrationPhase.RUN, MigrationMode.ACTIVE, 600, 300L, true);
			assertAborting("600 of 900 keys moved back.");
			assertThat(browser.driver()
				.executeAsyncScript(
						"import('./model.js').then(({ model }) => arguments[0](model.migrations[0].seen.every(({ moved }) => moved === 300 || moved === 600)))"))
				.as("the rate ignores the way forward")
				.isEqualTo(true);
			browser.run("document.querySelector('#cache').scrollIntoView()");
			fits("aborting");
			source.show(MigrationPhase.RUN, MigrationMode.PASSIVE, 700, null, true);
			assertAborting("700 keys moved back.");
			source.show(MigrationPhase.CLOSED, MigrationMode.ACTIVE, 900, 0L, true);
			assertAborting("900 of 900 keys moved back.");
		}
	}

	@Test
	void aNewNodeThatIsDownIsNotShownAsEmpty() {
		try (ConsoleApplication application = ConsoleApplication.start(Scripted.class)) {
			Scripted source = application.bean(Scripted.class);
			source.show(MigrationPhase.RUN, MigrationMode.ACTIVE, 900, 100L, false);
			browser.open(application.url() + "/sm/console/");
			shows(".says", "Every cached key can be read.");
			source.newNodeIsUp = false;
			source.show(MigrationPhase.RUN, MigrationMode.ACTIVE, 900, 100L, false);
			shows(".says", "Some of the cached keys cannot be read: n3 does not respond.");
			shows("#issues", "It has the keys that the migration has moved there.");
			shows("#cache", "Some of the keys cannot be read");
			shows("#served", "not known");
			fits("new-node-down");
		}
	}

	private static void assertAborting(String progress) {
		shows(".migration", "The migration is aborting", progress);
		assertThat(browser.text("#cache")).contains("50 %", "returning keys").doesNotContain("End", "filling");
		assertThat(browser.count("#cache button")).isZero();
	}

	@Test
	void aReadOnlyConsoleNeitherOffersNorTakesAPlan() {
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class)) {
			browser.open(application.url() + "/sm/console/");
			shows("#cache", "every key can be read");
			assertThat(browser.count("#cache button")).isZero();
			for (String action : List.of("plan", "begin")) {
				String request = "{\"action\":\"%s\",\"pool\":\"default\",\"nodes\":\"n1=1\",\"mode\":\"active\"}";
				assertThat(
						application.post("/sm/console/api/operations", request.formatted(action), "X-Sm-Console", "1")
							.statusCode())
					.isEqualTo(403);
			}
		}
	}

	private static ConsoleApplication openWithKeys() {
		ConsoleApplication application = ConsoleApplication.start(Nothing.class, "sm.console.read-only=false",
				"sm.cache.pools.default.nodes.n3.url=memory:", "sm.cache.pools.default.nodes.n3.weight=0");
		KEYS.forEach((key) -> application.bean(ShardedTemplate.class).set(key, "value"));
		browser.open(application.url() + "/sm/console/#cache");
		return application;
	}

	private static void plan(String node, String weight) {
		press("[data-plan]");
		type("[data-node=" + node + "]", weight);
		press(CONFIRM);
		shows("#dialog-title", "Begin this migration");
	}

	private static void begin(ConsoleApplication application, MigrationMode mode) {
		application.bean(PoolMigrations.class).begin("default", THREE, mode);
		await().until(() -> status(application).step() == MigrationPhase.RUN);
	}

	/** The page follows the pool with a delay, and two migrations can look alike. */
	private static void awaitShown(MigrationStatus status) {
		await().until(() -> browser.driver().executeAsyncScript("""
				import('./model.js').then(({ model }) => {
				  const version = model.migrations[0]?.version;
				  requestAnimationFrame(() => arguments[0](version));
				})"""), MigrationView.versionOf(status)::equals);
	}

	private static void awaitStable(ConsoleApplication application, Map<String, Integer> weights) {
		await().until(() -> status(application),
				(now) -> now.step() == MigrationPhase.STABLE && now.to().equals(weights));
	}

	private static MigrationStatus status(ConsoleApplication application) {
		return application.bean(PoolMigrations.class).status("default");
	}

	/** Stays in each phase for as long as a test wants. */
	static class Scripted implements ConsoleSource {

		private volatile ConsoleView view = Views.of();

		private volatile boolean newNodeIsUp = true;

		void show(MigrationPhase phase, MigrationMode mode, long moved, Long remaining, boolean aborting) {
			PoolDescription pool = new PoolDescription("default", "weighted",
					THREE.keySet()
						.stream()
						.map((node) -> node.equals("n3") ? new NodeInfo(node, 0, 0, this.newNodeIsUp, NodeState.SERVING)
								: new NodeInfo(node, 100, 0.5, true, NodeState.SERVING))
						.toList(),
					0);
			MigrationStatus status = new MigrationStatus(phase, mode, aborting ? THREE : TWO, aborting ? TWO : THREE,
					moved, remaining, 1 / 3.0, Instant.ofEpochMilli(1_700_000_000_000L), null, aborting);
			this.view = Views.view(Map.of(), Map.of("default", pool), Map.of("default", status), List.of());
		}

		@Override
		public ConsoleView view() {
			return this.view;
		}

	}

}
