package dev.sm.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.handler.program.ProgramCallback;
import dev.sm.internal.job.JobMethod;
import dev.sm.internal.job.JobMethods;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.ownership.InterceptedCallback;
import dev.sm.internal.ownership.OwnedWithoutHandler;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.start.StartFailureException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Factory that finds the shard handlers and jobs of an application, and creates their
 * callbacks with all interceptors.
 */
final class ShardCallbacks {

	static final String JOB_RUNTIME = "smJobRuntime";

	private static final Logger logger = LoggerFactory.getLogger(ShardCallbacks.class);

	private final ConfigurableApplicationContext context;

	private final String defaultService;

	private final OwnedServices services;

	private final JobRuntime jobs;

	private final ObjectProvider<ShardLifecycleInterceptor> interceptors;

	/**
	 * @param defaultService the service of handlers that name none
	 */
	ShardCallbacks(ConfigurableApplicationContext context, String defaultService, OwnedServices services,
			JobRuntime jobs, ObjectProvider<ShardLifecycleInterceptor> interceptors) {
		this.context = context;
		this.defaultService = defaultService;
		this.services = services;
		this.jobs = jobs;
		this.interceptors = interceptors;
	}

	/** Returns whether there is any, so that this instance may own shards. */
	boolean registerWith(ShardingRuntime runtime) {
		ShardHandlers handlers = ShardHandlers.of(this.context.getBeanFactory(), this.defaultService);
		Map<String, ShardCallback> callbacks = new TreeMap<>(handlers.callbacks());
		this.services.programs().forEach((service, url) -> {
			ShardCallback program = new ProgramCallback(url);
			ShardCallback handler = callbacks.put(service, program);
			if (handler != null) {
				throw ShardHandlers.duplicate(service, handler, program);
			}
		});
		addJobs(callbacks, runtime);
		Set<String> configured = new TreeSet<>(runtime.services());
		for (OwnedWithoutHandler owned : this.context.getBeansOfType(OwnedWithoutHandler.class).values()) {
			owned.services().forEach((service) -> callbacks.putIfAbsent(service, ShardCallback.NONE));
		}
		for (String service : runtime.services()) {
			boolean isDefault = service.equals(this.defaultService);
			boolean ownsNothing = callbacks.isEmpty() && !runtime.mayOwn();
			if (!callbacks.containsKey(service) && (ownsNothing || !isDefault)) {
				logger.atLevel(isDefault ? Level.INFO : Level.WARN)
					.log("Service '{}' has no @ShardHandler bean in this application, so "
							+ "this instance owns none of its shards", service);
			}
		}
		callbacks.forEach((service, callback) -> {
			if (!configured.contains(service)) {
				throw new StartFailureException(
						"The shard handler " + callback + " names the service '" + service
								+ "', but this application takes part in " + configured + ".",
						"Set 'sm.shards.services." + service
								+ ".count' to take part in this service, or name another service in @ShardHandler.");
			}
			runtime.register(service, intercepted(callback));
		});
		runtime.registerOnDemand(this.defaultService, intercepted(ShardCallback.NONE));
		check(handlers);
		return runtime.mayOwn();
	}

	/**
	 * Finds the jobs of the context and its parents, and adds them to the callbacks of
	 * their services.
	 */
	private void addJobs(Map<String, ShardCallback> callbacks, ShardingRuntime runtime) {
		List<ConfigurableListableBeanFactory> factories = new ArrayList<>(List.of(this.context.getBeanFactory()));
		ApplicationContext parent = this.context.getParent();
		while (parent instanceof ConfigurableApplicationContext configurable && !parent.containsBean(JOB_RUNTIME)) {
			factories.add(configurable.getBeanFactory());
			parent = parent.getParent();
		}
		List<JobMethod> methods = this.jobs.find(factories, this.defaultService);
		methods.stream()
			.filter((method) -> runtime.configuredCounts().getOrDefault(method.service(), 0) > 0)
			.forEach(JobMethod::checkFixedShards);
		for (String service : methods.stream().map(JobMethod::service).distinct().toList()) {
			if (service.equals(JobMethods.singleJobsOf(this.defaultService))) {
				runtime.addService(this.services.forSingleJobs(this.defaultService, service), this.defaultService);
			}
			callbacks.compute(service, this.jobs::callback);
			if (runtime.services().contains(service)) {
				// makes this instance follow all shards, for the status and the cleanup
				runtime.manager(service).describe();
			}
		}
	}

	private void check(ShardHandlers handlers) {
		this.services.settings()
			.forEach((service) -> handlers.checkShards(service.service(), service.count() > 0,
					this.services.refreshIntervals().containsKey(service.service())));
	}

	private ShardCallback intercepted(ShardCallback callback) {
		return new InterceptedCallback(callback, this.interceptors.orderedStream().toList());
	}

}
