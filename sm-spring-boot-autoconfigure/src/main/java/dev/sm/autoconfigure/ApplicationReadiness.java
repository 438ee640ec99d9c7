package dev.sm.autoconfigure;

import java.time.Duration;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.ownership.Offer.Stage;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;

/**
 * Tells shards, calls, listeners and jobs when the application has started: the first
 * time that Boot reports it ready, which is after its runners. Work that came earlier
 * could miss what a runner loads. In the other direction, it tells Boot that an instance
 * which is cut off from the others should get no traffic.
 */
final class ApplicationReadiness implements ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {

	private static final Logger logger = LoggerFactory.getLogger(ApplicationReadiness.class);

	private static final Duration WARN_AFTER = Duration.ofMinutes(1);

	private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

	private final ShardingRuntime runtime;

	private final JobRuntime jobs;

	private final MessageRuntime messages;

	private final BackgroundScheduler scheduler;

	ApplicationReadiness(ShardingRuntime runtime, JobRuntime jobs, MessageRuntime messages,
			BackgroundScheduler scheduler) {
		this.runtime = runtime;
		this.jobs = jobs;
		this.messages = messages;
		this.scheduler = scheduler;
	}

	/**
	 * Holds work back until the application is ready. Call it once the jobs are known.
	 */
	void await(ApplicationContext context) {
		// only a SpringApplication, which registers this bean, reports that it is ready
		if (context.containsLocalBean("springApplicationArguments")) {
			// Guarantee O8: the instance counts as starting until Spring Boot reports it
			// ready. Otherwise, it could get work before its runners have finished.
			starting(true);
			this.scheduler.later(WARN_AFTER.toNanos(), this::warnIfStarting);
			context.getBeanProvider(ApplicationAvailability.class)
				.ifAvailable((availability) -> refuseTrafficWhileCutOff(context, availability));
		}
	}

	/**
	 * An instance that has given up its shards, and cannot reach some or all of the
	 * others, would fail keyed calls. This method takes back only its own refusal, never
	 * the application's.
	 */
	private void refuseTrafficWhileCutOff(ApplicationContext context, ApplicationAvailability availability) {
		this.scheduler.later(CHECK_INTERVAL.toNanos(), () -> refuseTrafficWhileCutOff(context, availability));
		boolean cutOff = !this.runtime.unreachablePeers().isEmpty() && this.runtime.isEvacuated();
		ReadinessState wanted = cutOff ? ReadinessState.REFUSING_TRAFFIC : ReadinessState.ACCEPTING_TRAFFIC;
		AvailabilityChangeEvent<ReadinessState> last = availability.getLastChangeEvent(ReadinessState.class);
		if (last != null && last.getState() != wanted && (cutOff || equals(last.getSource()))) {
			AvailabilityChangeEvent.publish(context, this, wanted);
		}
	}

	/** A runner that never returns would otherwise stop all listeners in silence. */
	private void warnIfStarting() {
		if (this.runtime.startupStage() != Stage.READY
				&& !(this.jobs.methods().isEmpty() && this.messages.names().isEmpty())) {
			logger.warn("The application is not ready after a minute, so its jobs and listeners have not begun. "
					+ "If an ApplicationRunner or CommandLineRunner never returns, move its work to a thread");
		}
	}

	@Override
	public void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
		if (event.getState() == ReadinessState.ACCEPTING_TRAFFIC) {
			starting(false);
		}
	}

	private void starting(boolean starting) {
		this.jobs.setStarting(starting);
		this.messages.setStarting(starting);
		this.runtime.setStartupStage(starting ? Stage.LOADING : Stage.READY);
	}

}
