package dev.sm.internal.handler;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.scheduling.TaskScheduler;

/**
 * Timer that asks a handler for its shards while this instance is the service's
 * controller.
 */
public final class ShardRefreshTimer implements Runnable {

	private static final Logger logger = LoggerFactory.getLogger(ShardRefreshTimer.class);

	private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

	private final ShardManager manager;

	private final String participantId;

	private final Duration interval;

	private final Supplier<? extends TaskScheduler> scheduler;

	/** Grows when the controller changes, which cancels the scheduled refresh. */
	private final AtomicLong term = new AtomicLong();

	private boolean controller;

	public ShardRefreshTimer(ShardManager manager, String participantId, Duration interval,
			Supplier<? extends TaskScheduler> scheduler) {
		this.manager = manager;
		this.participantId = participantId;
		this.interval = interval;
		this.scheduler = scheduler;
	}

	/** Handles a change of the managers' data: there may be another controller. */
	@Override
	public void run() {
		boolean isController = this.manager.known()
			.map(ServiceDescription::controller)
			.filter(this.participantId::equals)
			.isPresent();
		if (isController != this.controller) {
			this.controller = isController;
			long term = this.term.incrementAndGet();
			if (isController) {
				schedule(term, Duration.ZERO);
			}
		}
	}

	private void schedule(long term, Duration delay) {
		TaskScheduler scheduler = this.scheduler.get();
		scheduler.schedule(() -> refresh(term), scheduler.getClock().instant().plus(delay));
	}

	private void refresh(long term) {
		if (term != this.term.get()) {
			return;
		}
		Duration next = this.interval;
		try {
			this.manager.refresh();
		}
		catch (ShardManagerException ex) {
			logger.warn("{}", ex.getMessage());
			next = (RETRY_DELAY.compareTo(this.interval) < 0) ? RETRY_DELAY : this.interval;
		}
		schedule(term, next);
	}

}
