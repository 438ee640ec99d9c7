package dev.sm.autoconfigure.properties;

import java.util.List;

import dev.sm.internal.operations.diagnostics.PropertyChecks;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Configuration of sm. Immutable; checked when it is bound. Only the keys of the
 * properties are API, and this type is not.
 *
 * @param enabled Whether sm is active. If not, it registers no beans.
 * @param service Name of the service whose shards this application owns. The
 * application's name by default.
 * @param keysIncludeTenant Whether each key of a state or an inbox belongs to only one
 * tenant. Must be true if the application uses Hibernate's multi-tenancy.
 * @param removedNames Names of the states, inboxes and jobs that this release removes on
 * purpose, so that sm does not take them for renamed. Their data is not deleted.
 * @param jdbc Tables of sm in the application's database.
 * @param coordination Coordination store that all instances share.
 * @param participant This instance as a participant that can own shards.
 * @param shards Shards of the application's service and of further services.
 * @param balance Distribution of shards over participants.
 * @param peers Connections between the instances.
 * @param calls Calls of methods that have a key.
 * @param jobs Scheduled jobs.
 * @param state State for each key.
 * @param messages Messages and timers for each key.
 * @param cache Sharded cache.
 * @param backplane Local caches and STOMP on all instances.
 * @param loadBalancer Load balancing of requests to other services by key.
 * @param pushgateway Proxy for Prometheus Pushgateways.
 * @param console Web console for operators.
 */
@ConfigurationProperties("sm")
public record SmProperties(@DefaultValue("true") boolean enabled, @Nullable String service,
		@DefaultValue("false") boolean keysIncludeTenant, @DefaultValue List<String> removedNames,
		@NestedConfigurationProperty @DefaultValue JdbcProperties jdbc,
		@NestedConfigurationProperty @DefaultValue CoordinationProperties coordination,
		@NestedConfigurationProperty @DefaultValue ParticipantProperties participant,
		@NestedConfigurationProperty @DefaultValue ShardsProperties shards,
		@NestedConfigurationProperty @DefaultValue BalanceProperties balance,
		@NestedConfigurationProperty @DefaultValue PeersProperties peers,
		@NestedConfigurationProperty @DefaultValue CallsProperties calls,
		@NestedConfigurationProperty @DefaultValue JobsProperties jobs,
		@NestedConfigurationProperty @DefaultValue StateProperties state,
		@NestedConfigurationProperty @DefaultValue MessagesProperties messages,
		@NestedConfigurationProperty @DefaultValue CacheProperties cache,
		@NestedConfigurationProperty @DefaultValue BackplaneProperties backplane,
		@NestedConfigurationProperty @DefaultValue LoadBalancerProperties loadBalancer,
		@NestedConfigurationProperty @DefaultValue PushgatewayProperties pushgateway,
		@NestedConfigurationProperty @DefaultValue ConsoleProperties console) {

	public SmProperties {

		if (StringUtils.hasLength(service)) {
			PropertyChecks.checkService("sm.service", service);
		}
	}

	/**
	 * Returns the service whose shards the application owns.
	 * @param environment has the application's name
	 * @return {@code sm.service}, else {@code spring.application.name}, else
	 * {@code application}
	 */
	public String determineService(Environment environment) {
		if (StringUtils.hasText(this.service)) {
			return this.service;
		}
		String name = SettingsBinder.applicationName(environment);
		if (!StringUtils.hasText(name)) {
			return "application";
		}
		PropertyChecks.checkService("spring.application.name", name);
		return name;
	}

}
