package dev.sm.autoconfigure.properties;

import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;

import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.ownership.ServiceSettings;
import dev.sm.internal.start.StartFailureException;
import dev.sm.manager.DropTimeoutPolicy;
import dev.sm.manager.OwnershipMode;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Shards of the application's service and of further services.
 *
 * @param count Number of fixed shards, from 0 to 100000. A key belongs to one of them.
 * With 0, all shards are added at runtime.
 * @param ownership Whether instances release their shards (exclusive) or keep them
 * (affinity) while the coordination store is unavailable.
 * @param handlerTimeout Maximum time of one call of a shard handler, 1ms or more. An add
 * shows as failing after it, and is interrupted after six times as long.
 * @param onDropTimeout What to do when the drop method exceeds the handler timeout: hand
 * the shard over anyway (fence), wait for the method, or end the application (exit).
 * @param refreshInterval Interval at which the controller asks handlers for their shards
 * (@ShardIds), 1ms or more.
 * @param services Further services that this application takes part in, by name.
 * @param program External process that owns shards instead of a shard handler.
 */
public record ShardsProperties(@DefaultValue("64") int count, @DefaultValue("exclusive") OwnershipMode ownership,
		@DefaultValue("20s") Duration handlerTimeout, @DefaultValue("fence") DropTimeoutPolicy onDropTimeout,
		@DefaultValue("30s") Duration refreshInterval, @DefaultValue Map<String, Service> services,
		@Nullable Program program) {

	public ShardsProperties {
		new Service(count, ownership, handlerTimeout, onDropTimeout, refreshInterval, program).check("sm.shards");
		services.forEach((name, service) -> {
			PropertyChecks.checkService("sm.shards.services." + name, name);
			service.check("sm.shards.services." + name);
		});
	}

	/**
	 * Further service. The application's own settings are the defaults.
	 *
	 * @param count Number of fixed shards, from 0 to 100000. A key belongs to one of
	 * them. With 0, all shards are added at runtime.
	 * @param ownership Whether instances release their shards (exclusive) or keep them
	 * (affinity) while the coordination store is unavailable.
	 * @param handlerTimeout Maximum time of one call of a shard handler, 1ms or more. An
	 * add shows as failing after it, and is interrupted after six times as long.
	 * @param onDropTimeout What to do when the drop method exceeds the handler timeout:
	 * hand the shard over anyway (fence), wait for the method, or end the application
	 * (exit).
	 * @param refreshInterval Interval at which the controller asks handlers for their
	 * shards (@ShardIds), 1ms or more.
	 * @param program External process that owns shards instead of a shard handler.
	 */
	public record Service(@Nullable Integer count, @Nullable OwnershipMode ownership, @Nullable Duration handlerTimeout,
			@Nullable DropTimeoutPolicy onDropTimeout, @Nullable Duration refreshInterval, @Nullable Program program) {

		private void check(String prefix) {
			PropertyChecks.between(prefix + ".count", this.count, 0, ServiceSettings.MAX_COUNT);
			PropertyChecks.positive(prefix + ".handler-timeout", this.handlerTimeout);
			PropertyChecks.positive(prefix + ".refresh-interval", this.refreshInterval);
			if (this.program != null) {
				this.program.check(prefix + ".program");
			}
		}

	}

	/**
	 * External process that sm calls over HTTP to add and drop shards.
	 *
	 * @param url URL of the process that owns the shards, such as
	 * 'http://127.0.0.1:9000'.
	 * @param remote Whether the process may run on another host.
	 */
	public record Program(@Nullable URI url, @DefaultValue("false") boolean remote) {

		private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d{1,3}){3}|\\[(0*:)+0*1]");

		private void check(String prefix) {
			URI url = this.url;
			boolean valid = url != null && url.getHost() != null && url.getRawUserInfo() == null
					&& ("http".equals(url.getScheme()) || "https".equals(url.getScheme()));
			PropertyChecks.require(valid, prefix + ".url", (url != null) ? url.getHost() : null,
					"a URL such as 'http://127.0.0.1:9000'");
			if (url != null && !this.remote && !LOOPBACK.matcher(url.getHost()).matches()) {
				throw new StartFailureException("'" + prefix + ".url' names the host '" + url.getHost()
						+ "', which is another host. If this instance crashes, the process there keeps its shards.",
						"Run the process on this host, or set '" + prefix
								+ ".remote' to true if the process sends the epoch with its writes.");
			}
		}

	}

}
