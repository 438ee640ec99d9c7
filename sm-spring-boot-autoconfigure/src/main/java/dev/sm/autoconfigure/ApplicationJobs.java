package dev.sm.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import dev.sm.internal.job.JobMethod;
import dev.sm.internal.job.JobMethods;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.runtime.ShardingRuntime;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Connects the jobs of an application context and its parents with their services.
 */
record ApplicationJobs(ConfigurableApplicationContext context, JobRuntime jobs, OwnedServices services,
		String defaultService, ShardingRuntime runtime) {

	static final String RUNTIME = "smJobRuntime";

	/** Finds the jobs, and adds them to the callbacks of their services. */
	void addTo(Map<String, ShardCallback> callbacks) {
		List<ConfigurableListableBeanFactory> factories = new ArrayList<>(List.of(this.context.getBeanFactory()));
		ApplicationContext parent = this.context.getParent();
		while (parent instanceof ConfigurableApplicationContext configurable && !parent.containsBean(RUNTIME)) {
			factories.add(configurable.getBeanFactory());
			parent = parent.getParent();
		}
		List<JobMethod> methods = this.jobs.find(factories, this.defaultService);
		methods.stream()
			.filter((
					method) -> Objects.requireNonNullElse(this.runtime.configuredCounts().get(method.service()), 0) > 0)
			.forEach(JobMethod::checkFixedShards);
		for (String service : methods.stream().map(JobMethod::service).distinct().toList()) {
			if (service.equals(JobMethods.singleJobsOf(this.defaultService))) {
				this.runtime.addService(this.services.forSingleJobs(this.defaultService, service), this.defaultService);
			}
			callbacks.compute(service, this.jobs::callback);
			if (this.runtime.services().contains(service)) {
				// makes this instance follow all shards, for the status and the cleanup
				this.runtime.manager(service).describe();
			}
		}
	}

}
