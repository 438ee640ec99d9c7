package dev.sm.internal.call;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.fixture.Ports;
import dev.sm.fixture.TcpProxyFixture;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.operations.health.SmHealthIndicator;
import dev.sm.internal.operations.health.WriteRefusals;
import dev.sm.internal.operations.metrics.OwnershipMetrics;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.state.writebehind.StateLosses;
import dev.sm.manager.ParticipantState;
import dev.sm.manager.ServiceDescription.ParticipantInfo;
import dev.sm.manager.ShardManager;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

@Tag("full")
@ExtendWith(OutputCaptureExtension.class)
class UnreachableOwnerTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final Instances instances = new Instances();

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void anOwnerWithAWrongAddressIsReportedAndEvacuated(CapturedOutput output) {
		ConfigurableApplicationContext a = start("a");
		ConfigurableApplicationContext b = start("b", "sm.peers.address=127.0.0.1:1");
		await().atMost(TIMEOUT).until(() -> health(b).getStatus().equals(Status.DOWN));
		Instances.awaitEven(a);

		assertThat(b.getBean(Echo.class).echo("key")).isEqualTo("key");
		assertThat(readiness(b)).as("while it can call the owners").isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
		assertThat(output).contains("cannot reach the instance 'b' at 127.0.0.1:1");
		assertThat(health(a).getStatus()).isEqualTo(Status.UP);
		assertThat(health(a).getDetails()).containsEntry("cannotReach", List.of("the instance 'b' at 127.0.0.1:1"));
		assertThat(a.getBean(ShardManager.class).describe().participants()).extracting(ParticipantInfo::state)
			.containsExactly(ParticipantState.ACTIVE, ParticipantState.UNREACHABLE);
		MeterRegistry meters = new SimpleMeterRegistry();
		new OwnershipMetrics(a.getBean(ShardingRuntime.class)).bindTo(meters);
		assertThat(meters.get("sm.peers.unreachable").gauge().value()).isOne();

		a.close();
		Instances.awaitEven(b);
	}

	@Test
	void withoutARouteCallsFailImmediatelyAndOnlyTheOwnerIsReady(CapturedOutput output) {
		String[] noRoute = { "sm.peers.address=127.0.0.1:1", "sm.calls.timeout=10m",
				"sm.coordination.session-ttl=10m" };
		ConfigurableApplicationContext a = start("a", noRoute);
		Instances.awaitEven(a);
		ConfigurableApplicationContext b = start("b", noRoute);

		await().atMost(TIMEOUT).until(() -> readiness(b) == ReadinessState.REFUSING_TRAFFIC);
		Instances.awaitEven(a);
		assertFailsBeforeItsTimeout(b);
		assertThat(readiness(a)).isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
		assertThat(output).contains("this instance has the same address");

		a.close();
		await().atMost(TIMEOUT).until(() -> readiness(b) == ReadinessState.ACCEPTING_TRAFFIC);
		assertThat(b.getBean(Echo.class).echo("key")).isEqualTo("key");
	}

	@Test
	void aCallStopsWaitingForAnUnreachableOwnerThatKeepsItsShards() {
		Instances.awaitEven(start("a", "sm.peers.address=127.0.0.1:1"));
		assertFailsBeforeItsTimeout(
				start("b", "sm.participant.enabled=false", "sm.calls.timeout=10m", "sm.coordination.session-ttl=4s"));
	}

	@Test
	@EnabledOnOs(value = OS.LINUX, disabledReason = "only there is all of 127.0.0.0/8 local")
	void thePortLeavesTheWebServersAddressIfAnotherIsConfigured() {
		Instances.awaitEven(start("a", "server.address=127.0.0.1", "sm.participant.address=127.0.0.2"));
		assertThat(start("b", "sm.participant.enabled=false").getBean(Echo.class).echo("key")).isEqualTo("key");
	}

	@Test
	@Tag("nightly")
	void anOwnerBehindAFirewallThatDropsGetsItsShardsBackWithoutACall() {
		int port = Ports.free();
		try (TcpProxyFixture firewall = TcpProxyFixture.start(port)) {
			ConfigurableApplicationContext a = start("a");
			ConfigurableApplicationContext b = start("b");
			ConfigurableApplicationContext c = start("c", "sm.peers.port=" + port,
					"sm.peers.address=127.0.0.1:" + firewall.port());
			Instances.awaitEven(a, b, c);
			String key = Instances.keyOwnedBy(c);
			assertThat(a.getBean(Echo.class).echo(key)).isEqualTo(key);

			firewall.delay(Duration.ofHours(1));
			Instances.awaitEven(a, b);
			assertThat(a.getBean(Echo.class).echo(key)).isEqualTo(key);

			firewall.delay(Duration.ZERO);
			Instances.awaitEven(a, b, c);
			assertThat(health(c).getStatus()).isEqualTo(Status.UP);
		}
	}

	@Test
	void instanceThatOwnsNoShardsNeedNotBeReachable(CapturedOutput output) {
		ConfigurableApplicationContext a = start("a");
		start("b", "sm.peers.address=127.0.0.1:1", "sm.participant.enabled=false");
		assertThat(awaitReport(output)).contains("INFO", "the instance 'b'");
		assertThat(health(a).getDetails()).doesNotContainKey("cannotReach");
	}

	@Test
	void withoutKeyedMethodsAnUnreachableOwnerIsReportedAndKeepsItsShards(CapturedOutput output) {
		List<Class<?>> beans = List.of(Handler.class, Distant.class);
		ConfigurableApplicationContext a = this.instances.start("a", beans);
		ConfigurableApplicationContext b = this.instances.start("b", beans, "sm.peers.address=127.0.0.1:1");
		assertThat(awaitReport(output)).contains("WARN", "the instance 'b'", "sm.participant.enabled=false");
		await().atMost(TIMEOUT).until(() -> health(a).getDetails().containsKey("cannotReach"));
		assertThat(health(b).getStatus()).isEqualTo(Status.UP);
		Instances.awaitEven(a, b);
	}

	@Test
	void aClosedPortIsAllowedOnlyWithoutKeyedMethods(CapturedOutput output) {
		Instances.awaitEven(this.instances.start("a", List.of(Handler.class, Distant.class), "sm.peers.port=-1"));
		assertThat(output).doesNotContain("listens for other instances");
		assertThatException().isThrownBy(() -> start("b", "sm.peers.port=-1"))
			.withStackTraceContaining("'sm.peers.port' is -1, but the application has keyed methods");
	}

	private ConfigurableApplicationContext start(String id, String... properties) {
		return this.instances.start(id, List.of(Echo.class, Distant.class), properties);
	}

	private static String awaitReport(CapturedOutput output) {
		return await().atMost(TIMEOUT)
			.until(() -> output.getAll().lines().filter((line) -> line.contains("cannot reach")).toList(),
					(lines) -> lines.size() == 1)
			.get(0);
	}

	private static void assertFailsBeforeItsTimeout(ConfigurableApplicationContext caller) {
		assertThat(CompletableFuture.supplyAsync(() -> caller.getBean(Echo.class).echo("key"))).failsWithin(TIMEOUT)
			.withThrowableThat()
			.havingCause()
			.isInstanceOf(OwnerUnavailableException.class)
			.withMessageContaining("Keyed methods need a connection");
	}

	private static ReadinessState readiness(ConfigurableApplicationContext instance) {
		return instance.getBean(ApplicationAvailability.class).getReadinessState();
	}

	private static Health health(ConfigurableApplicationContext instance) {
		return new SmHealthIndicator(instance.getBean(StoreDescription.class), new WriteRefusals(System::nanoTime),
				instance.getBean(ShardingRuntime.class), new StateLosses(), null,
				instance.getBean(MessageRuntime.class), () -> false)
			.health();
	}

	@ShardHandler
	static class Handler {

		@OnShardAdd
		void add() {
		}

	}

	static class Echo {

		String echo(@ShardKey String key) {
			return key;
		}

	}

	/**
	 * With a store that counts as local, every instance would advertise its true port.
	 */
	static class Distant {

		@Bean
		@Primary
		StoreDescription distantStore() {
			return new StoreDescription("etcd", false);
		}

	}

}
