package dev.sm.autoconfigure;

import java.time.Duration;

import dev.sm.autoconfigure.properties.CoordinationProperties;
import dev.sm.internal.coordination.consul.ConsulCoordinationStore;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.ownership.lifecycle.UnpausedLifecycle;

import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;

/**
 * Lifecycle bean that waits for Consul before the web server opens. After that, Spring
 * Cloud Consul registers the application, and fails the start immediately if Consul is
 * unavailable.
 */
final class ConsulStart extends UnpausedLifecycle {

	/** Before the phases of Boot's web server. */
	private static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 4096;

	private final ConsulCoordinationStore store;

	private final CoordinationProperties coordination;

	private final ApplicationContext context;

	ConsulStart(ConsulCoordinationStore store, CoordinationProperties coordination, ApplicationContext context) {
		this.store = store;
		this.coordination = coordination;
		this.context = context;
	}

	@Override
	public void start() {
		super.start();
		Duration timeout = this.coordination.startTimeout();
		BlockingStore
			.retrying(this.store, timeout,
					(reason, cause) -> CoordinationChoice.of(this.context).notReached(timeout, cause))
			.get(this.coordination.prefix());
	}

	@Override
	public int getPhase() {
		return PHASE;
	}

}
