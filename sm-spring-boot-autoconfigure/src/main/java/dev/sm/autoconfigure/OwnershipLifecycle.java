package dev.sm.autoconfigure;

import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.DaemonThreads;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.ownership.lifecycle.ParticipantAddress;
import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import dev.sm.internal.ownership.lifecycle.UnpausedLifecycle;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.state.ShardStates;
import dev.sm.manager.ShardManagerException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Lifecycle of shard ownership within that of the application. It acquires shards once
 * the port of the web server is open, so that requests can reach them, and hands them off
 * before the web server closes.
 * <p>
 * An application does not use ownership if it has no handler, does not configure
 * ownership, has the local store, and injects nothing that needs the driver. The driver
 * is then created and started on first use. Thread-safe.
 */
public final class OwnershipLifecycle extends UnpausedLifecycle implements SmartInitializingSingleton {

	private static final Logger logger = LoggerFactory.getLogger(OwnershipLifecycle.class);

	private final SmProperties properties;

	private final ConfigurableApplicationContext context;

	private final Supplier<ShardCallbacks> callbacks;

	/**
	 * Whether any thread has created the driver. Guarded by this, as are the next two.
	 */
	private boolean created;

	/** Whether the driver did not exist when all other singletons did. */
	private boolean onDemand;

	/** The driver that starts and stops with this lifecycle. */
	private @Nullable ShardingRuntime managed;

	/** The same driver, once callers no longer have to wait for its creation. */
	private volatile @Nullable ShardingRuntime available;

	/** Absent if the driver is created on demand, because there is no handler then. */
	private @Nullable ShardStates states;

	private boolean mayOwn;

	private volatile CountDownLatch stopped = new CountDownLatch(0);

	OwnershipLifecycle(SmProperties properties, ConfigurableApplicationContext context,
			Supplier<ShardCallbacks> callbacks) {
		this.properties = properties;
		this.context = context;
		this.callbacks = callbacks;
	}

	/**
	 * Returns the driver. If the application has not used ownership so far, this creates
	 * the driver and waits until it is ready.
	 * @return the driver
	 */
	public ShardingRuntime driver() {
		ShardingRuntime driver = this.available;
		return (driver != null) ? driver : this.context.getBean(ShardingRuntime.class);
	}

	@Override
	public void afterSingletonsInstantiated() {
		String service = Identity.service(this.properties, this.context.getEnvironment());
		if (!isUsed() && deferUnlessCreated()) {
			ShardCallbacks.logNoHandler(service);
			return;
		}
		ShardingRuntime driver = driver();
		connect(driver);
		manage(driver);
		this.available = driver;
		this.states = this.context.getBean(ShardStates.class);
		this.mayOwn = this.callbacks.get().registerWith(driver);
		if (Identity.isUnnamed(this.properties, this.context.getEnvironment())
				&& CoordinationChoice.of(this.context).type() != CoordinationType.LOCAL) {
			logger.warn(
					"Neither 'spring.application.name' nor 'sm.service' is set. This application uses the service name '{}', "
							+ "and shares its shards with every other application without a name",
					service);
		}
	}

	private boolean isUsed() {
		return this.properties.configuresOwnership()
				|| !(this.context.getBean(CoordinationStore.class) instanceof LocalCoordinationStore)
				|| ShardHandlers.anyIn(this.context.getBeanFactory()) || hasDriver();
	}

	/** Also finds a driver that the application defines. */
	private boolean hasDriver() {
		for (String name : this.context.getBeanNamesForType(ShardingRuntime.class)) {
			if (this.context.getBeanFactory().containsSingleton(name)) {
				return true;
			}
		}
		return false;
	}

	private synchronized boolean deferUnlessCreated() {
		this.onDemand = !this.created;
		return this.onDemand;
	}

	/** Takes over a new driver. It starts at once if the application is running. */
	void created(ShardingRuntime driver) {
		synchronized (this) {
			this.created = true;
			if (!this.onDemand) {
				return;
			}
		}
		// new threads inherit it, and Tomcat reports those with its own as leaks
		Thread thread = Thread.currentThread();
		ClassLoader original = thread.getContextClassLoader();
		thread.setContextClassLoader(this.context.getBeanFactory().getBeanClassLoader());
		try {
			connect(driver);
			if (manage(driver)) {
				start(driver);
			}
		}
		finally {
			thread.setContextClassLoader(original);
		}
		this.available = driver;
	}

	private void connect(ShardingRuntime driver) {
		this.context.getBeansOfType(DriverWiring.class).values().forEach((wiring) -> wiring.connect(driver));
	}

	/** Returns whether this lifecycle has started without the driver. */
	private synchronized boolean manage(ShardingRuntime driver) {
		this.managed = driver;
		return isRunning();
	}

	@Override
	public void start() {
		ShardingRuntime driver;
		synchronized (this) {
			super.start();
			driver = this.managed;
		}
		if (driver != null) {
			start(driver);
		}
	}

	private void start(ShardingRuntime driver) {
		URI address = ParticipantAddress.of(this.properties.participant().address(), this.context.getEnvironment());
		ShardStates states = this.states;
		if (states != null) {
			states.kept().possible(); // reports an invalid state store during the start
			states.serveAt(StatesConfiguration.source(address, this.context));
			states.offers().connect(driver::stateSource, StatesConfiguration.usesWebServer(address, this.context));
		}
		driver.start(address);
		driver.exited().thenAccept(this::exit);
		awaitReady(driver, this.properties.coordination().startTimeout());
		if (this.mayOwn) {
			keepAlive();
		}
	}

	/** An application without a web server has nothing else that keeps the JVM alive. */
	private void keepAlive() {
		CountDownLatch end = new CountDownLatch(1);
		this.stopped = end;
		new Thread(() -> {
			try {
				end.await();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		}, "sm-keep-alive").start();
	}

	private void awaitReady(ShardingRuntime driver, Duration timeout) {
		try {
			driver.awaitReady(timeout);
		}
		catch (StoreAccessException ex) {
			throw new StoreRefusedException(CoordinationChoice.of(this.context).reason(), ex);
		}
		catch (ShardManagerException ex) {
			throw new StoreNotReachedException(CoordinationChoice.of(this.context).reason(), timeout,
					StoreAddresses.look(this.context), ex);
		}
	}

	/** Stops on another thread, so that the timeout of the phase applies. */
	@Override
	public void stop(Runnable callback) {
		DaemonThreads.create("sm-stop", () -> {
			try {
				stop();
			}
			finally {
				callback.run();
			}
		}).start();
	}

	@Override
	public void stop() {
		ShardingRuntime driver;
		synchronized (this) {
			driver = this.managed;
			if (driver == null) {
				super.stop();
				return;
			}
		}
		Duration budget = ShutdownPhases.budget(this.context.getEnvironment());
		long begun = System.nanoTime();
		driver.stop(budget);
		if (this.states != null) {
			this.states.awaitTaken(budget.minusNanos(System.nanoTime() - begun));
		}
		this.stopped.countDown();
		super.stop();
	}

	/**
	 * Ends the application, because a drop has timed out and {@code on-drop-timeout} is
	 * {@code exit}.
	 */
	private void exit(String reason) {
		logger.error("The application ends: {}", reason);
		Thread thread = new Thread(() -> System.exit(SpringApplication.exit(this.context, () -> 1)), "sm-exit");
		thread.start();
	}

	@Override
	public int getPhase() {
		return ShutdownPhases.OWNERSHIP;
	}

}
