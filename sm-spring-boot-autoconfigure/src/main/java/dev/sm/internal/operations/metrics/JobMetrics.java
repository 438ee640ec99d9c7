package dev.sm.internal.operations.metrics;

import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

import dev.sm.internal.job.JobMethod;
import dev.sm.internal.job.JobRuntime;
import dev.sm.job.JobStatus;
import dev.sm.manager.ShardManagerException;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

/**
 * Metrics of jobs, beside the timer of their observation. The gauges come from the store,
 * so each instance also reports shards that have no owner. None is tagged by shard.
 * Thread-safe.
 */
public final class JobMetrics {

	private final JobRuntime jobs;

	private final BooleanSupplier hasSession;

	public JobMetrics(JobRuntime jobs, BooleanSupplier hasSession) {
		this.jobs = jobs;
		this.hasSession = hasSession;
	}

	/** Registers the meters. Call it when the jobs have been found. */
	public void bindTo(MeterRegistry registry) {
		FunctionCounter.builder("sm.job.interrupts.ignored", this.jobs, JobRuntime::ignoredInterrupts)
			.description("Runs that went on for more than 5 seconds after their interrupt")
			.register(registry);
		for (JobMethod job : this.jobs.methods()) {
			gauge("sm.job.failing", job, JobStatus::failing)
				.description("Whether the last run has failed for any shard: 1 or 0")
				.register(registry);
			gauge("sm.job.overdue", job, JobStatus::overdue)
				.description("Whether a run for any shard should have started over a minute ago: 1 or 0")
				.register(registry);
		}
	}

	private Gauge.Builder<?> gauge(String name, JobMethod job, Predicate<JobStatus> state) {
		return Gauge.builder(name, () -> value(job.name(), state))
			.tags(OwnershipMetrics.SERVICE, job.service(), "sm.job", job.name());
	}

	/** An instance that is cut off would take the runs of all others for overdue. */
	private double value(String job, Predicate<JobStatus> state) {
		if (!this.hasSession.getAsBoolean()) {
			return Double.NaN;
		}
		try {
			return state.test(this.jobs.jobs().status(job)) ? 1 : 0;
		}
		catch (ShardManagerException ex) {
			return Double.NaN;
		}
	}

}
