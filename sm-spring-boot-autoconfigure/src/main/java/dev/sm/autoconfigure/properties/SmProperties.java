package dev.sm.autoconfigure.properties;

import java.util.Objects;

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
		@NestedConfigurationProperty CoordinationProperties coordination,
		@NestedConfigurationProperty ParticipantProperties participant,
		@NestedConfigurationProperty ShardsProperties shards, @NestedConfigurationProperty BalanceProperties balance,
		@NestedConfigurationProperty CacheProperties cache,
		@NestedConfigurationProperty TransactionProperties transaction,
		@NestedConfigurationProperty RoutingProperties routing,
		@NestedConfigurationProperty PushgatewayProperties pushgateway,
		@NestedConfigurationProperty ConsoleProperties console) {

	public SmProperties {
		// Boot needs far longer to create groups without settings from their annotations
		coordination = Objects.requireNonNullElse(coordination, CoordinationProperties.DEFAULTS);
		participant = Objects.requireNonNullElse(participant, ParticipantProperties.DEFAULTS);
		shards = Objects.requireNonNullElse(shards, ShardsProperties.DEFAULTS);
		balance = Objects.requireNonNullElse(balance, BalanceProperties.DEFAULTS);
		cache = Objects.requireNonNullElse(cache, CacheProperties.DEFAULTS);
		transaction = Objects.requireNonNullElse(transaction, TransactionProperties.DEFAULTS);
		routing = Objects.requireNonNullElse(routing, RoutingProperties.DEFAULTS);
		pushgateway = Objects.requireNonNullElse(pushgateway, PushgatewayProperties.DEFAULTS);
		console = Objects.requireNonNullElse(console, ConsoleProperties.DEFAULTS);
		PropertyChecks.check(service, coordination, participant, shards, balance);
		PoolPropertyChecks.check(cache);
		RoutingPropertyChecks.check(routing);
	}

	/**
	 * Whether any property of coordination, ownership or routing is set, even to its
	 * default value.
	 * @return whether one is set
	 */
	public boolean configuresOwnership() {
		return this.coordination != CoordinationProperties.DEFAULTS
				|| this.participant != ParticipantProperties.DEFAULTS || this.shards != ShardsProperties.DEFAULTS
				|| this.balance != BalanceProperties.DEFAULTS || this.routing != RoutingProperties.DEFAULTS;
	}

}
