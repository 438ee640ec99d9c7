package dev.sm.autoconfigure.ownership;

import java.net.URI;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

import dev.sm.autoconfigure.coordination.CoordinationChoice;
import dev.sm.autoconfigure.coordination.StoreAddresses;
import dev.sm.autoconfigure.coordination.StoreNotReachedException;
import dev.sm.autoconfigure.coordination.StoreRefusedException;
import dev.sm.autoconfigure.coordination.UnpausedLifecycle;
import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.Identity;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.concurrent.DaemonThreads;
import dev.sm.coordination.StoreAccessException;
import dev.sm.handler.state.ShardStates;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.runtime.OwnershipDriver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/**
 * Lifecycle of shard ownership within that of the application. It acquires shards once
 * the port of the web server is open, so that requests can reach them, and hands them off
 * before the web server closes.
 */
final class OwnershipLifecycle extends UnpausedLifecycle implements SmartInitializingSingleton {

	/**
	 * The phase after those of Boot's web server, which are 1024 and 2048 below the
	 * default: phases start upwards and stop downwards. It is before the default phase,
	 * whose beans may use shards until they have stopped.
	 */
	static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 512;

	private static final Logger logger = LoggerFactory.getLogger(OwnershipLifecycle.class);

	private final OwnershipDriver driver;

	private final SmProperties properties;

	private final ShardCallbacks callbacks;

	private final ShardStates states;

	private final ConfigurableApplicationContext context;

	private boolean mayOwn;

	private volatile CountDownLatch stopped = new CountDownLatch(0);

	OwnershipLifecycle(OwnershipDriver driver, SmProperties properties, ShardCallbacks callbacks, ShardStates states,
			ConfigurableApplicationContext context) {
		this.states = states;
		this.driver = driver;
		this.properties = properties;
		this.callbacks = callbacks;
		this.context = context;
	}

	@Override
	public void afterSingletonsInstantiated() {
		this.mayOwn = this.callbacks.registerWith(this.driver);
		Environment environment = this.context.getEnvironment();
		if (Identity.isUnnamed(this.properties, environment)
				&& CoordinationChoice.of(this.context).type() != CoordinationType.LOCAL) {
			logger.warn(
					"Neither 'spring.application.name' nor 'sm.service' is set. This application uses the service name '{}', "
							+ "and shares its shards with every other application without a name",
					Identity.service(this.properties, environment));
		}
	}

	@Override
	public void start() {
		super.start();
		URI address = ParticipantAddress.of(this.properties.participant().address(), this.context.getEnvironment());
		this.states.kept().possible(); // reports an invalid state store during the start
		this.states.serveAt(StatesConfiguration.source(address, this.context));
		this.states.offers()
			.connect(this.driver::stateSource, StatesConfiguration.usesWebServer(address, this.context));
		this.driver.start(address);
		this.driver.exited().thenAccept(this::exit);
		awaitReady(this.properties.coordination().startTimeout());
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

	private void awaitReady(Duration timeout) {
		try {
			this.driver.awaitReady(timeout);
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
		Duration budget = budget(this.context.getEnvironment());
		long begun = System.nanoTime();
		this.driver.stop(budget);
		this.states.awaitTaken(budget.minusNanos(System.nanoTime() - begun));
		this.stopped.countDown();
		super.stop();
	}

	/**
	 * The time for the handoff: the timeout of the phase, less a reserve for a graceful
	 * end.
	 */
	static Duration budget(Environment environment) {
		Duration limit = PreStopDelay.phaseLimit(environment);
		Duration margin = limit.dividedBy(10);
		return limit.minus((margin.compareTo(Duration.ofSeconds(1)) < 0) ? margin : Duration.ofSeconds(1));
	}

	/**
	 * Ends the application, because a drop has timed out and {@code hung-drop} is
	 * {@code exit}.
	 */
	private void exit(String reason) {
		logger.error("The application ends: {}", reason);
		Thread thread = new Thread(() -> System.exit(SpringApplication.exit(this.context, () -> 1)), "sm-exit");
		thread.start();
	}

	@Override
	public int getPhase() {
		return PHASE;
	}

}
