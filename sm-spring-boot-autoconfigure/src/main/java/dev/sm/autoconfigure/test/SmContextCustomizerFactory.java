package dev.sm.autoconfigure.test;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;

import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.message.InboxListenerFactory;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ServiceDescription.ShardInfo;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.manager.ShardState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.ContextStartedEvent;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.util.Assert;

/**
 * Makes each context of Spring's test framework the only instance of its application, and
 * lets a test begin when the shards are held. The framework keeps contexts open for later
 * tests, so without this they would share their shards and fence each other off.
 */
final class SmContextCustomizerFactory implements ContextCustomizerFactory {

	private static final Logger logger = LoggerFactory.getLogger(SmContextCustomizerFactory.class);

	private static final String PREFIX = "sm.coordination.prefix";

	private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

	/** How long a reason against an owner must last, as it may be from before a pause. */
	private static final Duration PATIENCE = Duration.ofSeconds(2);

	@Override
	public ContextCustomizer createContextCustomizer(Class<?> testClass,
			List<ContextConfigurationAttributes> configurations) {
		return new Customizer();
	}

	/** These override the application's files, but not what the test sets. */
	private static void addProperties(ConfigurableEnvironment environment) {
		String suffix = "-" + UUID.randomUUID().toString().substring(0, 8);
		String prefix = SettingsBinder.get(environment).bind(PREFIX, String.class).orElseGet(() -> "/sm") + suffix;
		// no cache, because other contexts and scripts change the table of keyed states
		Map<String, Object> properties = new HashMap<>(Map.of("sm.coordination.type", "local", PREFIX, prefix,
				"sm.peers.port", "0", "sm.state.cache-size", "0", "sm.keys-include-tenant", "true"));
		MapPropertySource source = new MapPropertySource("smTestDefaults", properties);
		MutablePropertySources sources = environment.getPropertySources();
		sources.stream()
			.filter(OriginTrackedMapPropertySource.class::isInstance)
			.findFirst()
			.ifPresentOrElse((file) -> sources.addBefore(file.getName(), source), () -> sources.addLast(source));
		// tests that set a prefix share their shards, and so must share their fences
		if (prefix.equals(environment.getProperty(PREFIX))) {
			properties.put("sm.coordination.fence-suffix", suffix);
		}
	}

	/** Waits after the runners and listeners of the start, which handlers may need. */
	@SuppressWarnings("ReferenceEquality")
	private static void awaitShardsAtEachStart(ConfigurableApplicationContext context, ShardingRuntime runtime) {
		SmProperties properties = context.getBean(SmProperties.class);
		Runnable await = () -> runtime.services()
			.stream()
			.filter((service) -> properties.participant().enabled() && runtime.mayOwn(service))
			.forEach((service) -> awaitShards(runtime, service, properties.coordination().startTimeout()));
		context.addApplicationListener((event) -> {
			boolean ready = event instanceof ApplicationReadyEvent readyEvent
					&& readyEvent.getApplicationContext() == context;
			boolean started = event instanceof ContextStartedEvent && event.getSource() == context;
			if (ready || started) {
				await.run();
			}
		});
		// only a SpringApplication reports that it is ready
		if (!context.containsLocalBean("springApplicationArguments")) {
			await.run();
		}
	}

	/** Polls, because the caller may be the thread that notifies listeners. */
	private static void awaitShards(ShardingRuntime runtime, String service, Duration timeout) {
		ShardManager manager = runtime.manager(service);
		Set<String> named = refresh(runtime, manager);
		long startNanos = System.nanoTime();
		long expectedAtNanos = startNanos;
		while (true) {
			ServiceDescription description = manager.describe();
			List<ShardInfo> missing = description.shards()
				.stream()
				.filter((shard) -> shard.state() != ShardState.HELD)
				.toList();
			long nowNanos = System.nanoTime();
			if (!shows(description, runtime.participantId(), named)
					|| missing.stream().anyMatch(SmContextCustomizerFactory::isExpected)) {
				expectedAtNanos = nowNanos;
			}
			else if (missing.isEmpty()) {
				return;
			}
			else if (nowNanos - expectedAtNanos > PATIENCE.toNanos()) {
				logger.warn("The test begins without {} shards of service '{}': {}", missing.size(), service,
						describe(missing));
				return;
			}
			Assert.state(nowNanos - startNanos < timeout.toNanos() && !Thread.currentThread().isInterrupted(),
					() -> "The test waited " + timeout.toMillis() + " ms for the shards of service '" + service
							+ "', but " + describe(missing)
							+ ". Let each @OnShardAdd return, or raise 'sm.coordination.start-timeout'");
			LockSupport.parkNanos(POLL_INTERVAL.toNanos());
		}
	}

	/** Returns the named shards from the store, which a description shows only later. */
	private static Set<String> refresh(ShardingRuntime runtime, ShardManager manager) {
		try {
			manager.refresh();
		}
		catch (ShardManagerException ex) {
			// the test may yet create the table that the method reads
			logger.warn("The test begins without the shards of @ShardIds: {}", ex.getMessage());
		}
		ServiceKeys keys = ServiceKeys.of(runtime.prefix(), manager.service());
		Set<String> ids = new HashSet<>();
		runtime.store()
			.list(keys.specs())
			.toCompletableFuture()
			.join()
			.entries()
			.forEach((entry) -> ids.add(keys.path(entry.key()).shardId()));
		return ids;
	}

	/** Single jobs become shards together with the participant that has them. */
	private static boolean shows(ServiceDescription description, String participantId, Set<String> named) {
		return description.participants().stream().anyMatch((each) -> each.id().equals(participantId))
				&& description.shards().stream().map(ShardInfo::id).filter(named::contains).count() == named.size();
	}

	private static boolean isExpected(ShardInfo shard) {
		return (shard.state() == ShardState.UNPLACED) ? shard.reason().isEmpty() : shard.state() != ShardState.FAILING;
	}

	private static String describe(List<ShardInfo> missing) {
		if (missing.isEmpty()) {
			return "the coordination store has not reported them";
		}
		ShardInfo shard = missing.get(0);
		return "shard '" + shard.id() + "' is " + shard.state()
				+ (shard.reason().isEmpty() ? "" : " (" + shard.reason() + ")");
	}

	/** A record, because tests share a context only if their customizers are equal. */
	private record Customizer() implements ContextCustomizer {

		@Override
		@SuppressWarnings("ReferenceEquality")
		public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration test) {
			addProperties(context.getEnvironment());
			// A slice has no beans of sm, and Spring's own factory would refuse a
			// listener that takes its Delivery.
			context.getBeanFactory()
				.registerSingleton("smSliceListenerFactory", new InboxListenerFactory(context.getBeanFactory()));
			context.addApplicationListener((event) -> {
				if (event instanceof ContextRefreshedEvent && event.getSource() == context) {
					context.getBeansOfType(ShardingRuntime.class)
						.values()
						.forEach((runtime) -> awaitShardsAtEachStart(context, runtime));
				}
			});
		}

	}

}
