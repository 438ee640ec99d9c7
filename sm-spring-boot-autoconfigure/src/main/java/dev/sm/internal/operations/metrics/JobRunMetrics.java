package dev.sm.internal.operations.metrics;

import dev.sm.internal.job.JobRuntime;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;

/** Metrics of this instance's runs, beside the timer of their observation. */
public final class JobRunMetrics implements MeterBinder {

	private final JobRuntime jobs;

	public JobRunMetrics(JobRuntime jobs) {
		this.jobs = jobs;
	}

	@Override
	public void bindTo(MeterRegistry registry) {
		FunctionCounter.builder("sm.job.interrupts.ignored", this.jobs, JobRuntime::ignoredInterrupts)
			.description("Runs that went on for more than 5 seconds after their interrupt")
			.register(registry);
	}

}
