package dev.sm.autoconfigure.properties;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration of sm. Immutable; checked as a whole when it is bound.
 *
 * @param enabled Whether sm is active. If not, it registers no beans.
 * @param service Name of the service whose shards this application owns. The
 * application's name by default.
 * @param coordination Coordination store that all instances share.
 * @param participant This instance as a participant that can own shards.
 * @param shards Shards of the application's service and of further services.
 * @param balance Distribution of shards over participants.
 * @param cache Sharded cache.
 * @param transaction Fenced transactions in the application's own database.
 * @param routing Routing of requests by key.
 * @param pushgateway Proxy for Prometheus Pushgateways.
 * @param console Web console for operators.
 */
@ConfigurationProperties("sm")
public record SmProperties(@DefaultValue("true") boolean enabled, @Nullable String service,
		@DefaultValue @NestedConfigurationProperty CoordinationProperties coordination,
		@DefaultValue @NestedConfigurationProperty ParticipantProperties participant,
		@DefaultValue @NestedConfigurationProperty ShardsProperties shards,
		@DefaultValue @NestedConfigurationProperty BalanceProperties balance,
		@DefaultValue @NestedConfigurationProperty CacheProperties cache,
		@DefaultValue @NestedConfigurationProperty TransactionProperties transaction,
		@DefaultValue @NestedConfigurationProperty RoutingProperties routing,
		@DefaultValue @NestedConfigurationProperty PushgatewayProperties pushgateway,
		@DefaultValue @NestedConfigurationProperty ConsoleProperties console) {

	public SmProperties {
		PropertyChecks.check(service, coordination, participant, shards, balance);
		PoolPropertyChecks.check(cache);
		RoutingPropertyChecks.check(routing);
	}

}
