package dev.sm.autoconfigure;

import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.OwnedWithoutHandler;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

@ExtendWith(OutputCaptureExtension.class)
class AddressCheckTests {

	private static final String ADDRESS = "sm.participant.address=127.0.0.1:1";

	private final ApplicationContextRunner unrouted = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withBean(OwnedWithoutHandler.class, () -> new OwnedWithoutHandler(Set.of("application")))
		.withPropertyValues("sm.coordination.prefix=/" + UUID.randomUUID(), "sm.coordination.session-ttl=2s",
				"sm.shards.count=2");

	private final ApplicationContextRunner worker = this.unrouted
		.withPropertyValues("sm.routing.forward.routes.a.path=/a/{id}", "sm.routing.forward.routes.a.key=path:id");

	private final ApplicationContextRunner server = this.worker.withPropertyValues(ADDRESS);

	@Test
	void instanceWithoutAnAddressTakesNoShardsThatGetRequests() {
		this.server.run((first) -> {
			this.worker.run((second) -> assertThat(second).getFailure().hasStackTraceContaining("has no address"));
			this.worker.withPropertyValues("sm.participant.enabled=false")
				.run((second) -> assertThat(second).hasNotFailed());
		});
	}

	@Test
	void warnsIfTheFirstHasNoAddress(CapturedOutput output) {
		this.worker.withPropertyValues("sm.participant.id=worker")
			.run((first) -> this.server.run((second) -> assertThat(second).hasNotFailed()));
		assertThat(output).contains("'worker' has no address");
	}

	@Test
	@Tag("full")
	void addressInUseFailsTheStart() {
		this.server.run((first) -> this.server.run((second) -> assertThat(second).getFailure()
			.hasStackTraceContaining("already uses the address http://127.0.0.1:1")));
	}

	@Test
	void startWaitsForTheEndOfTheOtherSession(CapturedOutput output) {
		this.server.withPropertyValues("sm.participant.id=old").run((first) -> {
			CompletableFuture<?> start = CompletableFuture
				.runAsync(() -> this.server.withPropertyValues("sm.coordination.session-ttl=30s")
					.run((second) -> assertThat(second).hasNotFailed()));
			await().until(() -> output.getAll().contains("Waiting until the session of 'old' expires"));
			first.getBean(ShardingRuntime.class).close();
			start.join();
		});
	}

	@Test
	void addressThatNothingUsesMayBeTheSame() {
		ApplicationContextRunner instance = this.unrouted.withPropertyValues(ADDRESS);
		instance.run((first) -> instance.run((second) -> assertThat(second).hasNotFailed()));
	}

}
