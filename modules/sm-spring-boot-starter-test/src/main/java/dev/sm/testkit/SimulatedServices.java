package dev.sm.testkit;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

import dev.sm.handler.ShardHandler;
import dev.sm.internal.handler.ShardHandlers;
import dev.sm.internal.job.JobMethods;
import dev.sm.internal.start.SettingText;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.StringUtils;

/**
 * The services of a cluster, as its bean definitions show them.
 *
 * @param own the application's service, which has the keyed states
 * @param tested the service that the test's shard ids refer to
 * @param counts the number of fixed shards of each, also of that for single jobs
 * @param named those whose handlers name the shards
 */
record SimulatedServices(String own, String tested, Map<String, Integer> counts, Set<String> named) {

	static final String DEFAULT = "test";

	/**
	 * @param configured the application's service, or {@code ""} if nothing names it
	 */
	static SimulatedServices of(ConfigurableListableBeanFactory beans, String configured, int shards) {
		String fallback = configured.isEmpty() ? DEFAULT : configured;
		List<String> handled = Stream.of(beans.getBeanNamesForAnnotation(ShardHandler.class))
			.map((bean) -> beans.resolveEmbeddedValue(beans.findAnnotationOnBean(bean, ShardHandler.class).service()))
			.map((service) -> StringUtils.hasText(service) ? SettingText.read(service) : fallback)
			.distinct()
			.toList();
		Set<String> named = ShardHandlers.servicesWithNamedShards(beans, fallback);
		// without configuration, only the application's service has fixed shards
		String own = (configured.isEmpty() && handled.size() == 1 && named.isEmpty()) ? handled.get(0) : fallback;
		Map<String, Integer> counts = new TreeMap<>(Map.of(own, shards, JobMethods.singleJobsOf(own), 0));
		handled.forEach((service) -> counts.put(service, named.contains(service) ? 0 : shards));
		return new SimulatedServices(own, (handled.isEmpty() || handled.contains(own)) ? own : handled.get(0), counts,
				named);
	}

	String singleJobs() {
		return JobMethods.singleJobsOf(this.own);
	}

}
