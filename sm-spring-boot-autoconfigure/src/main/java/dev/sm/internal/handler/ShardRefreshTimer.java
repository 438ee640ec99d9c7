package dev.sm.internal.handler;

import java.time.Duration;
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

	private static final Duration RETRY = Duration.ofSeconds(5);

	private final ShardManager manager;

	private final String participantId;

	private final Duration interval;

	private final Supplier<? extends TaskScheduler> scheduler;

	private volatile long term;

	private boolean controller;

	/**
	 * Creates a timer.
	 * @param manager manages the service's shards
	 * @param participantId this instance
	 * @param interval the interval between two refreshes
	 * @param scheduler runs them
	 */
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
		boolean now = this.manager.known()
			.map(ServiceDescription::controller)
			.filter(this.participantId::equals)
			.isPresent();
		if (now != this.controller) {
			this.controller = now;
			this.term++;
			if (now) {
				schedule(this.term, Duration.ZERO);
			}
		}
	}

	private void schedule(long term, Duration delay) {
		TaskScheduler scheduler = this.scheduler.get();
		scheduler.schedule(() -> refresh(term), scheduler.getClock().instant().plus(delay));
	}

	private void refresh(long term) {
		if (term != this.term) {
			return;
		}
		Duration next = this.interval;
		try {
			this.manager.refresh();
		}
		catch (ShardManagerException ex) {
			logger.warn("{}", ex.getMessage());
			next = (RETRY.compareTo(this.interval) < 0) ? RETRY : this.interval;
		}
		schedule(term, next);
	}

}
