package dev.sm.autoconfigure;

import java.util.LinkedHashMap;
import java.util.Map;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.cache.PoolRefresh;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.start.StartFailureException;

import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.core.env.Environment;

/**
 * Refresh that reloads the settings of pools from the application's environment.
 */
final class ConfiguredPoolRefresh implements PoolRefresh {

	private final Pools pools;

	private final PoolsFactory factory;

	private final Environment environment;

	ConfiguredPoolRefresh(Pools pools, PoolsFactory factory, Environment environment) {
		this.pools = pools;
		this.factory = factory;
		this.environment = environment;
	}

	@Override
	public Map<String, Outcome> refresh() {
		CacheProperties cache = bind();
		if (cache.pools().isEmpty()) {
			return unconfigured(this.pools);
		}
		return this.pools.refresh(this.factory.configured(cache));
	}

	/**
	 * The default pool has no configuration, so a refresh does not change it.
	 */
	private static Map<String, Outcome> unconfigured(Pools pools) {
		Map<String, Outcome> outcomes = new LinkedHashMap<>();
		pools.names().forEach((name) -> outcomes.put(name, new Outcome(PoolRefresh.Result.UNCHANGED, null)));
		return outcomes;
	}

	private CacheProperties bind() {
		try {
			return SettingsBinder.get(this.environment).bindOrCreate("sm.cache", CacheProperties.class);
		}
		catch (BindException ex) {
			// only the cause names the property and its valid values
			throw (Causes.root(ex) instanceof StartFailureException invalid) ? invalid : ex;
		}
	}

}
