package dev.sm.internal.handler;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;

import dev.sm.handler.ShardHandler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;

/**
 * Resources that a handler has returned when it added a shard. They stay open during the
 * ownership, such as listener containers and connections.
 */
final class ShardResources {

	private static final Logger logger = LoggerFactory.getLogger(ShardHandler.class);

	private final Deque<Object> started = new ArrayDeque<>();

	static boolean accepts(Class<?> type) {
		return Collection.class.isAssignableFrom(type) || isResource(type);
	}

	private static boolean isResource(Class<?> type) {
		return AutoCloseable.class.isAssignableFrom(type) || Lifecycle.class.isAssignableFrom(type)
				|| DisposableBean.class.isAssignableFrom(type);
	}

	/**
	 * Starts all resources that can be started.
	 * @param returned one object, several, or none
	 * @throws Exception if one cannot be started; the others are stopped then
	 */
	void start(@Nullable Object returned) throws Exception {
		Collection<?> objects = (returned instanceof Collection<?> several) ? several
				: (returned != null) ? List.of(returned) : List.of();
		try {
			for (Object object : objects) {
				if (!isResource(object.getClass())) {
					throw new IllegalStateException(
							"@OnShardAdd must return objects that can be stopped or closed (had a "
									+ object.getClass().getName() + ")");
				}
				this.started.push(object);
				if (object instanceof Lifecycle lifecycle && !lifecycle.isRunning()) {
					lifecycle.start();
				}
			}
		}
		catch (Exception ex) {
			stop();
			throw ex;
		}
	}

	/** Stops and closes all, the last one first. */
	void stop() {
		while (!this.started.isEmpty()) {
			Object object = this.started.pop();
			try {
				stop(object);
			}
			catch (Exception ex) {
				if (ex instanceof InterruptedException) {
					Thread.currentThread().interrupt();
				}
				logger.warn("Could not stop {} when its shard was dropped", object, ex);
			}
		}
	}

	private static void stop(Object object) throws Exception {
		if (object instanceof SmartLifecycle lifecycle && lifecycle.isRunning()) {
			CountDownLatch stopped = new CountDownLatch(1);
			lifecycle.stop(stopped::countDown);
			stopped.await();
		}
		else if (object instanceof Lifecycle lifecycle && lifecycle.isRunning()) {
			lifecycle.stop();
		}
		if (object instanceof DisposableBean disposable) {
			disposable.destroy();
		}
		else if (object instanceof AutoCloseable closeable) {
			closeable.close();
		}
	}

}
