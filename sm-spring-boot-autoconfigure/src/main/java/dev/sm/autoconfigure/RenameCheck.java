package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.coordination.StoreDescription;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.job.JobMethod;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.operations.diagnostics.Orphans;
import dev.sm.internal.operations.diagnostics.Renames;
import dev.sm.internal.operations.diagnostics.SpacedNames;
import dev.sm.internal.ownership.lifecycle.ShutdownPhases;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.start.SettingText;
import dev.sm.internal.state.StateRuntime;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.util.StringUtils;

/**
 * Checks for renamed fields and other {@link Renames} once the beans have declared their
 * names, and before the web server opens or a shard is acquired.
 */
final class RenameCheck implements SmartLifecycle {

	private final SmProperties properties;

	private final ConfigurableApplicationContext context;

	private final ShardingRuntime runtime;

	private final JobRuntime jobs;

	private volatile boolean checked;

	RenameCheck(SmProperties properties, ConfigurableApplicationContext context, ShardingRuntime runtime,
			JobRuntime jobs) {
		this.properties = properties;
		this.context = context;
		this.runtime = runtime;
		this.jobs = jobs;
	}

	@Override
	public void start() {
		ConfigurableEnvironment environment = this.context.getEnvironment();
		// The contexts of an application's tests share a database, and are no releases.
		if (!environment.getPropertySources().contains("smTestDefaults")) {
			check(environment);
		}
		this.checked = true;
	}

	private void check(ConfigurableEnvironment environment) {
		this.context.getBean(StateRuntime.class).requireNoRenamedField();
		Duration timeout = this.properties.coordination().startTimeout();
		BlockingStore store = BlockingStore.retrying(this.runtime.store(), timeout,
				(reason, cause) -> CoordinationChoice.of(this.context)
					.notReached(timeout, new IllegalStateException(reason, cause)));
		String service = this.properties.determineService(environment);
		// only a state or an inbox creates that lazy bean
		Orphans orphans = this.context.getBeanFactory().containsSingleton("smOrphans")
				? this.context.getBean(Orphans.class) : null;
		boolean distinct = service.equals(this.properties.service())
				&& service.equals(SettingsBinder.applicationName(environment));
		Renames renames = new Renames(this.runtime, store, service, this.properties.participant().enabled(),
				Set.copyOf(List.of(environment.getActiveProfiles())), distinct,
				Set.copyOf(this.properties.removedNames()));
		// A local store keeps no progress of jobs from one release to the next.
		List<JobMethod> jobs = this.context.getBean(StoreDescription.class).local() ? List.of() : this.jobs.methods();
		try {
			checkSpaces(new SpacedNames(store, this.runtime.prefix(), orphans), environment);
			renames.check(orphans, jobs);
		}
		catch (StoreAccessException ex) {
			throw CoordinationChoice.of(this.context).rejected(ex);
		}
	}

	private void checkSpaces(SpacedNames names, ConfigurableEnvironment environment) {
		Map<ConfigurationPropertyName, String> spaced = new LinkedHashMap<>(
				this.context.getBean(StartChecks.class).spaced());
		String application = environment.getProperty("spring.application.name", "");
		if (!StringUtils.hasText(this.properties.service()) && !application.equals(application.strip())) {
			spaced.put(ConfigurationPropertyName.of("spring.application.name"), application);
		}
		spaced.forEach((name, written) -> {
			String key = name.toString();
			if (key.matches("sm\\.service|spring\\.application\\.name") && !written.isBlank()) {
				names.checkService(key, written);
			}
			else if (key.endsWith(".key-prefix")) {
				names.checkKeyPrefix(key, name.getElement(3, Form.ORIGINAL), written);
			}
			// the store cannot tell for these, or is local and knows nothing
			if (key.matches(".*(prefix|suffix|label|dir|directory)")) {
				LoggerFactory.getLogger(RenameCheck.class)
					.warn("sm drops the spaces around '{}'. Remove them, or write {} if data is stored under that value",
							key, SettingText.write(written));
			}
		});
	}

	/** Stays running, so that a paused context is not checked again when it restarts. */
	@Override
	public void stop() {
	}

	@Override
	public boolean isRunning() {
		return this.checked;
	}

	@Override
	public int getPhase() {
		return ShutdownPhases.CALLS - 1;
	}

}
