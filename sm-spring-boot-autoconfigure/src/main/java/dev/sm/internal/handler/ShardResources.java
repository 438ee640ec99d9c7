package dev.sm.internal.handler;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

import javax.sql.DataSource;

import dev.sm.handler.ShardHandler;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;

/**
 * Resources that a handler has returned when it added its shards, such as listener
 * containers and connections. The bean factory initializes and destroys them, and they
 * run during the ownership. Thread-safe for different shards.
 */
final class ShardResources {

	private static final Logger logger = LoggerFactory.getLogger(ShardHandler.class);

	private final ConfigurableListableBeanFactory beans;

	private final Map<String, Deque<Object>> byShard = new ConcurrentHashMap<>();

	/** A handler may return one resource for several shards. */
	private final IdentityHashMap<Object, Use> uses = new IdentityHashMap<>();

	/** What the bean factory has made of each resource: itself, or a proxy. */
	private final Map<Object, Object> exposed = Collections.synchronizedMap(new IdentityHashMap<>());

	private final Map<Class<?>, Boolean> prototypes = new ConcurrentHashMap<>();

	ShardResources(ConfigurableListableBeanFactory beans) {
		this.beans = beans;
	}

	static boolean accepts(Class<?> type) {
		return Collection.class.isAssignableFrom(type) || isResource(type);
	}

	private static boolean isResource(Class<?> type) {
		return AutoCloseable.class.isAssignableFrom(type) || Lifecycle.class.isAssignableFrom(type)
				|| DisposableBean.class.isAssignableFrom(type);
	}

	/**
	 * Initializes and starts the resources of a shard. Closes all of them if one fails,
	 * or if the shard is no longer held.
	 * @param returned one object, several, or none
	 */
	void start(Shard shard, @Nullable Object returned) {
		if (returned == null) {
			return;
		}
		Collection<?> objects = (returned instanceof Collection<?> several) ? several : List.of(returned);
		Deque<Object> all = new ArrayDeque<>();
		Object other = null;
		for (Object object : objects) {
			if (object != null && isResource(object.getClass())) {
				all.add(object);
				use(object, 1);
			}
			else if (object != null) {
				other = object;
			}
		}
		this.byShard.put(shard.id(), all);
		try {
			if (other != null) {
				throw new IllegalStateException("@OnShardAdd must return objects that can be stopped or closed (had a "
						+ other.getClass().getName() + ")");
			}
			int index = 0;
			for (Object resource : all) {
				startOnce(resource, shard, shard.service() + "-" + shard.id() + "#" + index++);
			}
		}
		catch (Throwable ex) {
			stop(shard);
			throw ex;
		}
		if (!shard.held()) {
			stop(shard);
		}
	}

	/** Waits for another shard's start of it, which may fail. */
	private void startOnce(Object resource, Shard shard, String name) {
		Use use = use(resource, 0);
		use.lock.lock();
		try {
			if (!use.started && shard.held()) {
				start(resource, name);
				use.started = true;
			}
		}
		finally {
			use.lock.unlock();
		}
	}

	private void start(Object resource, String name) {
		if (resource instanceof Lifecycle lifecycle && lifecycle.isRunning()) {
			return;
		}
		// Boot would point any pool that it initializes at the application's own database
		if (!(resource instanceof DataSource) && !isSingleton(resource) && !isPrototype(resource)
				&& !this.exposed.containsKey(resource)) {
			this.beans.autowireBean(resource);
			this.exposed.put(resource, this.beans.initializeBean(resource, name));
		}
		if (resource instanceof Lifecycle lifecycle && !lifecycle.isRunning()) {
			lifecycle.start();
		}
	}

	/** Stops and closes the resources of a shard, the last one first. */
	void stop(Shard shard) {
		Deque<Object> resources = this.byShard.remove(shard.id());
		while (resources != null && !resources.isEmpty()) {
			Object resource = resources.removeLast();
			Use use = use(resource, 0);
			use.lock.lock();
			try {
				if (isUnused(use(resource, -1))) {
					use.started = false;
					attempt(resource, shard, () -> stop(resource));
					attempt(resource, shard, () -> destroy(resource));
					forgetIfUnused(resource, use);
				}
			}
			finally {
				use.lock.unlock();
			}
		}
	}

	private static void stop(Object resource) throws InterruptedException {
		if (resource instanceof SmartLifecycle lifecycle && lifecycle.isRunning()) {
			CountDownLatch stopped = new CountDownLatch(1);
			lifecycle.stop(stopped::countDown);
			stopped.await();
		}
		else if (resource instanceof Lifecycle lifecycle && lifecycle.isRunning()) {
			lifecycle.stop();
		}
	}

	@SuppressWarnings("ReferenceEquality")
	private void destroy(Object resource) throws Exception {
		Object exposed = this.exposed.remove(resource);
		if (isSingleton(resource)) {
			return;
		}
		if (exposed != null && exposed != resource) {
			// Spring keeps @Scheduled methods by the proxy, so they would outlive the
			// shard
			this.beans.getBeansOfType(ScheduledAnnotationBeanPostProcessor.class, false, false)
				.forEach((name, scheduled) -> scheduled.postProcessBeforeDestruction(exposed, name));
		}
		this.beans.destroyBean(resource);
		if (!(resource instanceof DisposableBean) && resource instanceof AutoCloseable closeable
				&& !closesOnDestroy(closeable)) {
			closeable.close();
		}
	}

	private boolean closesOnDestroy(AutoCloseable resource) throws NoSuchMethodException {
		return this.beans.containsBean(AnnotationConfigUtils.COMMON_ANNOTATION_PROCESSOR_BEAN_NAME)
				&& MergedAnnotations.from(resource.getClass().getMethod("close"))
					.isPresent("jakarta.annotation.PreDestroy");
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

	/** Changes the number of shards that use a resource. */
	private synchronized Use use(Object resource, int change) {
		Use use = this.uses.computeIfAbsent(resource, (key) -> new Use());
		use.shards += change;
		return use;
	}

	private synchronized boolean isUnused(Use use) {
		return use.shards == 0;
	}

	private synchronized void forgetIfUnused(Object resource, Use use) {
		if (isUnused(use)) {
			this.uses.remove(resource);
		}
	}

	@SuppressWarnings("ReferenceEquality")
	private boolean isSingleton(Object resource) {
		return Arrays.stream(this.beans.getSingletonNames())
			.anyMatch((name) -> this.beans.getSingleton(name) == resource);
	}

	/** The bean factory forgets the prototypes that it has made, so the class decides. */
	private boolean isPrototype(Object resource) {
		return this.prototypes.computeIfAbsent(resource.getClass(),
				(type) -> Arrays.stream(this.beans.getBeanNamesForType(type, true, false))
					.anyMatch(this.beans::isPrototype));
	}

	private static final class Use {

		/** Held during a start or a stop, and guards {@link #started}. */
		private final Lock lock = new ReentrantLock();

		private int shards;

		private boolean started;

	}

}
