package dev.sm.internal.handler;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;

import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.util.Assert;

/**
 * Resources that a handler has returned when it added its shards, such as listener
 * containers and connections. Each belongs to one shard, and runs during its ownership.
 * Thread-safe for different shards.
 */
final class ShardResources {

	/** The end of the error for a type that {@link #leavesTasksRunning}. */
	static final String TASKS_LEFT_RUNNING = "must not return a SimpleAsyncTaskExecutor or a SimpleAsyncTaskScheduler, "
			+ "whose tasks could continue when the shard leaves. Return an ExecutorService, such as "
			+ "Executors.newVirtualThreadPerTaskExecutor(), or a ThreadPoolTaskScheduler";

	private static final Logger logger = LoggerFactory.getLogger(ShardHandler.class);

	private final SingletonBeanRegistry beans;

	private final Map<String, List<?>> byShard = new ConcurrentHashMap<>();

	ShardResources(SingletonBeanRegistry beans) {
		this.beans = beans;
	}

	static boolean accepts(Class<?> type) {
		return Collection.class.isAssignableFrom(type) || isResource(type);
	}

	/**
	 * Whether closing a resource can silently leave its tasks running. Spring's simple
	 * executors do not track them by default, do not tell whether they do, and do not
	 * report a task that has outlasted their termination timeout.
	 */
	static boolean leavesTasksRunning(Class<?> type) {
		return SimpleAsyncTaskExecutor.class.isAssignableFrom(type);
	}

	private static boolean isResource(Class<?> type) {
		return AutoCloseable.class.isAssignableFrom(type) || Lifecycle.class.isAssignableFrom(type)
				|| DisposableBean.class.isAssignableFrom(type) || ExecutorService.class.isAssignableFrom(type);
	}

	/**
	 * Starts the resources of a shard. Closes all of them if one fails, or if the shard
	 * is no longer held.
	 * @param returned one object, several, or none
	 */
	void start(Shard shard, @Nullable Object returned) throws Exception {
		if (returned == null) {
			return;
		}
		List<?> resources = new ArrayList<>((returned instanceof Collection<?> several) ? several : List.of(returned));
		resources.removeIf(Objects::isNull);
		this.byShard.put(shard.id(), resources);
		try {
			for (Object resource : resources) {
				Assert.state(isResource(resource.getClass()),
						() -> "@OnShardAdd must return objects that can be stopped or closed (had a "
								+ resource.getClass().getName() + ")");
				Assert.state(!leavesTasksRunning(resource.getClass()), "@OnShardAdd " + TASKS_LEFT_RUNNING);
				if (ManagedShard.of(shard).isValid() && resource instanceof Lifecycle lifecycle
						&& !lifecycle.isRunning()) {
					start(lifecycle);
				}
			}
		}
		catch (Throwable ex) {
			stop(shard);
			throw ex;
		}
		if (!ManagedShard.of(shard).isValid()) {
			stop(shard);
		}
	}

	private void start(Lifecycle resource) throws Exception {
		// without this, a JMS listener container would start and receive nothing
		if (resource instanceof InitializingBean initializing && !isBean(resource)) {
			initializing.afterPropertiesSet();
		}
		resource.start();
	}

	/** Stops and closes the resources of a shard, the last one first. */
	void stop(Shard shard) {
		List<?> resources = Objects.requireNonNullElse(this.byShard.remove(shard.id()), List.of());
		for (int i = resources.size() - 1; i >= 0; i--) {
			Object resource = resources.get(i);
			boolean bean = isBean(resource);
			ExecutorService pool = threadPool(resource);
			if (!bean && pool != null && resource instanceof ExecutorConfigurationSupport executor) {
				// Its own stop() would wait even for an endless task.
				attempt(resource, shard, () -> ExecutorShutdown.shutDown(executor, pool, shard));
			}
			else {
				attempt(resource, shard, () -> stop(resource));
			}
			if (!bean) {
				attempt(resource, shard, () -> close(resource, shard));
			}
		}
	}

	private static void stop(Object resource) throws InterruptedException {
		if (resource instanceof SmartLifecycle lifecycle && lifecycle.isRunning()) {
			// a listener container calls back when its last message is processed
			CountDownLatch stopped = new CountDownLatch(1);
			lifecycle.stop(stopped::countDown);
			stopped.await();
		}
		else if (resource instanceof Lifecycle lifecycle && lifecycle.isRunning()) {
			lifecycle.stop();
		}
	}

	private static void close(Object resource, Shard shard) throws Exception {
		if (resource instanceof ExecutorService executor) {
			ExecutorShutdown.shutDown(executor, shard);
		}
		if (resource instanceof DisposableBean disposable) {
			disposable.destroy();
		}
		else if (resource instanceof AutoCloseable closeable) {
			closeable.close();
		}
	}

	/** Returns the threads of one of Spring's executors, if it is running. */
	private static @Nullable ExecutorService threadPool(Object resource) {
		if (resource instanceof ThreadPoolTaskExecutor executor && executor.isRunning()) {
			return executor.getThreadPoolExecutor();
		}
		return (resource instanceof ThreadPoolTaskScheduler scheduler && scheduler.isRunning())
				? scheduler.getScheduledExecutor() : null;
	}

	private static void attempt(Object resource, Shard shard, AutoCloseable step) {
		try {
			step.close();
		}
		catch (Throwable ex) {
			if (ex instanceof InterruptedException) {
				Thread.currentThread().interrupt();
			}
			logger.warn("Could not stop the {} of shard '{}'", resource.getClass().getName(), shard.id(), ex);
		}
	}

	/** Spring initializes and closes a singleton bean, which outlives the ownership. */
	@SuppressWarnings("ReferenceEquality")
	private boolean isBean(Object resource) {
		return Arrays.stream(this.beans.getSingletonNames())
			.anyMatch((name) -> this.beans.getSingleton(name) == resource);
	}

}
