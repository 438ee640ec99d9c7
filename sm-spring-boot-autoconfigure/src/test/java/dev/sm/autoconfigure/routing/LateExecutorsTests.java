package dev.sm.autoconfigure.routing;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.internal.peer.PortService;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.AsyncTaskExecutor;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;

@Timeout(60)
@ExtendWith(OutputCaptureExtension.class)
@Tag("full")
class LateExecutorsTests {

	private final PortService service = mock();

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmCallsAutoConfiguration.class,
				TaskExecutionAutoConfiguration.class))
		.withPropertyValues("sm.service=" + UUID.randomUUID(), "sm.peers.port=0",
				"spring.task.execution.pool.core-size=1", "spring.task.execution.shutdown.await-termination=true")
		.withBean(PortService.class, () -> this.service);

	@Test
	void thePortOutlastsTheRunningAndQueuedTasksOfAPool() {
		assertThatTasksEndFirst(this.runner);
	}

	@Test
	void thePortOutlastsTasksThatHaveAThreadEach() {
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
		executor.setTaskTerminationTimeout(30_000);
		assertThatTasksEndFirst(
				this.runner.withBean("applicationTaskExecutor", SimpleAsyncTaskExecutor.class, () -> executor));
	}

	@Test
	void thePortOutlastsScheduledTasksThatHaveAThreadEach() {
		SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler();
		scheduler.setTaskTerminationTimeout(30_000);
		assertThatTasksEndFirst(this.runner.withPropertyValues("spring.task.scheduling.shutdown.await-termination=true")
			.withBean("taskScheduler", SimpleAsyncTaskScheduler.class, () -> scheduler));
	}

	private void assertThatTasksEndFirst(ApplicationContextRunner runner) {
		List<String> events = new CopyOnWriteArrayList<>();
		doAnswer((call) -> events.add("stop")).when(this.service).stop();
		runner.run((context) -> {
			LateExecutorsLifecycle lifecycle = context.getBean(LateExecutorsLifecycle.class);
			for (int i = 0; i < 3; i++) {
				executor(context).execute(() -> {
					await().during(Duration.ofMillis(200)).until(() -> !lifecycle.isRunning());
					events.add("task");
				});
			}
		});
		assertThat(events).containsExactly("task", "task", "task", "stop");
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void anEndlessTaskIsReportedUnlessSpringHasAlreadyWaitedForIt(boolean late, CapturedOutput output) {
		CompletableFuture<String> end = new CompletableFuture<>();
		this.runner
			.withPropertyValues("spring.lifecycle.timeout-per-shutdown-phase=1s",
					"spring.task.execution.shutdown.await-termination=" + late)
			.run((context) -> executor(context).execute(end::join));
		end.complete("");
		assertThat(output.getAll().contains("[applicationTaskExecutor] still have tasks")).isEqualTo(late);
	}

	private static Executor executor(ApplicationContext context) {
		return context.getBean(AsyncTaskExecutor.class);
	}

}
