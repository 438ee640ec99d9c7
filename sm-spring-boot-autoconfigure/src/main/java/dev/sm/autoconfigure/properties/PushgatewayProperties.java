package dev.sm.autoconfigure.properties;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

import dev.sm.internal.operations.diagnostics.PropertyChecks;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Proxy for Prometheus Pushgateways.
 *
 * @param enabled Whether this instance accepts pushes and forwards them to Pushgateways.
 * @param service Service name of the Pushgateways in service discovery.
 * @param gateways Comma-separated Pushgateways (host:port) in addition to discovered
 * ones.
 * @param register Whether to register the configured Pushgateways in Consul, with a
 * health check each.
 * @param checkInterval Interval of Consul's health checks, from 100ms to 10m.
 * @param mode Whether to forward pushes (proxy) or to redirect clients.
 * @param onFailure What to do with a push whose Pushgateway is unreachable: fail, or use
 * the next one.
 * @param continuum Consistent hashing algorithm that assigns groups to Pushgateways.
 * @param timeout Maximum time of a push to a Pushgateway, of its wait for other requests
 * for its group, and of its wait for a move of that group, from 100ms to 10m.
 * @param probeInterval Interval between health probes of Pushgateways, from 100ms to 10m.
 * @param stabilizationWindow Time that the set of Pushgateways must be unchanged before
 * groups are moved and their older copies are removed, from 100ms to 10m.
 */
public record PushgatewayProperties(@DefaultValue("false") boolean enabled, @DefaultValue("pushgateway") String service,
		@DefaultValue List<String> gateways, @DefaultValue("true") boolean register,
		@DefaultValue("5s") Duration checkInterval, @DefaultValue("proxy") Mode mode,
		@DefaultValue("fail") OnFailure onFailure, @DefaultValue("weighted") String continuum,
		@DefaultValue("10s") Duration timeout, @DefaultValue("1s") Duration probeInterval,
		@DefaultValue("3s") Duration stabilizationWindow) {

	private static final String PREFIX = "sm.pushgateway.";

	private static final Pattern GATEWAY = Pattern.compile("([\\p{Alnum}.\\-]+|\\[[\\p{XDigit}:]+]):\\d{1,5}");

	/** Mode for handling a push. */
	public enum Mode {

		/** The push is forwarded. */
		PROXY,

		/** The client is redirected to the gateway with status 307. */
		REDIRECT

	}

	/** Policy for a push whose gateway is unreachable. */
	public enum OnFailure {

		/** The client gets status 503. */
		FAIL,

		/** The push is forwarded to the next gateway for its group. */
		NEXT

	}

	public PushgatewayProperties {
		PropertyChecks.checkService(PREFIX + "service", service);
		for (String gateway : gateways) {
			PropertyChecks.require(GATEWAY.matcher(gateway).matches(), PREFIX + "gateways", gateway,
					"a list of 'host:port'");
		}
		check("timeout", timeout);
		check("probe-interval", probeInterval);
		check("stabilization-window", stabilizationWindow);
		check("check-interval", checkInterval);
		PropertyChecks.require(!enabled || stabilizationWindow.compareTo(timeout) < 0, PREFIX + "stabilization-window",
				PropertyChecks.text(stabilizationWindow),
				"shorter than '" + PREFIX + "timeout', which is " + PropertyChecks.text(timeout));
	}

	private static void check(String name, Duration value) {
		if (value.compareTo(Duration.ofMillis(100)) < 0 || value.compareTo(Duration.ofMinutes(10)) > 0) {
			throw PropertyChecks.invalid(PREFIX + name, PropertyChecks.text(value), "between 100ms and 10m");
		}
	}

}
