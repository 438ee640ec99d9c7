package dev.sm.internal.call;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;

import static org.awaitility.Awaitility.await;

/** Instances of one application in this JVM, which call each other over real sockets. */
public final class Instances implements AutoCloseable {

	public static final int SHARDS = 6;

	public final String prefix = "/" + UUID.randomUUID();

	private final List<ConfigurableApplicationContext> started = new CopyOnWriteArrayList<>();

	public ConfigurableApplicationContext start(String id, List<Class<?>> beans, String... properties) {
		ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
			.sources(beans.toArray(Class<?>[]::new))
			.registerShutdownHook(false)
			.properties("spring.application.name=shop", "spring.main.banner-mode=off",
					"spring.main.web-application-type=none", "server.port=0", "server.address=127.0.0.1",
					"sm.peers.port=0", "sm.shards.count=" + SHARDS, "sm.participant.id=" + id,
					"sm.coordination.prefix=" + this.prefix)
			.properties(properties)
			.run();
		this.started.add(context);
		return context;
	}

	/** Waits until these instances have all shards, and the same number each. */
	public static void awaitEven(ConfigurableApplicationContext... instances) {
		await().atMost(Duration.ofSeconds(20))
			.until(() -> List.of(instances)
				.stream()
				.allMatch((each) -> each.getBean(ShardManager.class).held().size() == SHARDS / instances.length));
	}

	public static String keyOwnedBy(ConfigurableApplicationContext instance) {
		return IntStream.range(0, 1000)
			.mapToObj((i) -> "key" + i)
			.filter(instance.getBean(ShardRouter.class)::isOwner)
			.findFirst()
			.orElseThrow();
	}

	@Override
	public void close() {
		this.started.forEach(ConfigurableApplicationContext::close);
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ AopAutoConfiguration.class, ApplicationAvailabilityAutoConfiguration.class,
			SmAutoConfiguration.class, SmCallsAutoConfiguration.class })
	static class Application {

	}

}
