package dev.sm.autoconfigure.routing;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/**
 * Waits in a shutdown for the executors that are set to complete their tasks. Spring
 * waits for those only when it destroys them. By then this instance has left the others,
 * so the tasks' keyed calls would fail, and their evictions would reach nobody.
 */
final class LateExecutorsLifecycle implements SmartLifecycle {

	private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(20).toNanos();

	private static final Logger logger = LoggerFactory.getLogger(LateExecutorsLifecycle.class);

	private final ConfigurableApplicationContext context;

	private final CallsLifecycle port;

	private volatile boolean running;

	LateExecutorsLifecycle(ConfigurableApplicationContext context, CallsLifecycle port) {
		this.context = context;
		this.port = port;
	}

	@Override
	public void start() {
		this.running = true;
	}

	@Override
	public void stop() {
		this.running = false;
		if (this.context.isClosed() && this.port.isUsedByTheApplication()) {
			awaitPools();
			awaitVirtualThreads("taskScheduler", "spring.task.scheduling.shutdown.await-termination");
			awaitVirtualThreads("applicationTaskExecutor", "spring.task.execution.shutdown.await-termination");
		}
	}

	/** Looks twice, because a pool seems idle for a moment between two tasks. */
	private void awaitPools() {
		Duration budget = ShutdownPhases.budget(this.context.getEnvironment());
		long deadlineNanos = System.nanoTime() + budget.toNanos();
		for (boolean wasIdle = false;; LockSupport.parkNanos(POLL_INTERVAL_NANOS)) {
			List<String> busy = Stream.of(this.context.getBeanFactory().getSingletonNames())
				.filter(this::isBusy)
				.toList();
			if (busy.isEmpty() && wasIdle) {
				return;
			}
			wasIdle = busy.isEmpty();
			if (!wasIdle && System.nanoTime() - deadlineNanos > 0) {
				logger.warn(
						"The executors {} still have tasks after {} s of the shutdown, and these can no longer reach other instances. End loops on ContextClosedEvent, or raise 'spring.lifecycle.timeout-per-shutdown-phase'",
						busy, budget.toSeconds());
				return;
			}
		}
	}

	private boolean isBusy(String beanName) {
		Object bean = this.context.getBeanFactory().getSingleton(beanName);
		// An executor that still runs after its phase has skipped that phase.
		if (!(bean instanceof ExecutorConfigurationSupport late && late.getPhase() > getPhase() && late.isRunning())) {
			return false;
		}
		return (bean instanceof ThreadPoolTaskExecutor pool && pool.getQueueSize() + pool.getActiveCount() > 0)
				|| (bean instanceof ThreadPoolTaskScheduler scheduler && scheduler.getActiveCount() > 0);
	}

	/**
	 * Boot's scheduler and executor for virtual threads do not show their tasks. Closing
	 * one waits for them, for as long as the application has configured.
	 */
	private void awaitVirtualThreads(String beanName, String property) {
		if (this.context.getBeanFactory().getSingleton(beanName) instanceof SimpleAsyncTaskExecutor executor
				&& this.context.getEnvironment().getProperty(property, Boolean.class, false)) {
			executor.close();
		}
	}

	@Override
	public boolean isRunning() {
		return this.running;
	}

	@Override
	public int getPhase() {
		return ShutdownPhases.LATE_EXECUTORS;
	}

}
