package dev.sm.sample.demo;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

import dev.sm.coordination.CoordinationStore;
import dev.sm.manager.ShardManager;
import dev.sm.sample.SampleApplication;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.cloud.bootstrap.LoggingSystemShutdownListener;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Profile;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.MapPropertySource;
import org.springframework.stereotype.Component;

/**
 * The second and the third instance, each an application context on a free port. The
 * first instance starts, stops and unplugs them. Thread-safe.
 */
@Component
@Profile(Peers.FIRST_INSTANCE)
class Peers {

	static final String FIRST_INSTANCE = "demo & !demo-peer";

	private static final Logger logger = LoggerFactory.getLogger(Peers.class);

	private static final List<String> IDS = List.of("instance-2", "instance-3");

	private final Map<String, State> states = new TreeMap<>();

	/** One thread, so that starts and stops happen in the order of their requests. */
	private final ExecutorService worker = Executors.newSingleThreadExecutor();

	/** Only the worker uses them. */
	private final Map<String, ConfigurableApplicationContext> contexts = new HashMap<>();

	private final ApplicationContext first;

	private final ApplicationArguments arguments;

	Peers(ApplicationContext first, ApplicationArguments arguments) {
		this.first = first;
		this.arguments = arguments;
		IDS.forEach((id) -> this.states.put(id, State.STOPPED));
	}

	@EventListener(ApplicationReadyEvent.class)
	void startAll() {
		logger.info("Starting two more instances in this JVM");
		// Do not wait here. This instance is not ready until the method returns, so it
		// would hand all its shards to the second.
		CompletableFuture.allOf(IDS.stream().map(this::start).toArray(CompletableFuture[]::new))
			.thenRun(this::announce);
	}

	private void announce() {
		if (!this.worker.isShutdown()) {
			logger.info("Three instances are running. Ctrl-C stops them. Open the console: {}",
					this.first.getEnvironment()
						.resolvePlaceholders(
								"http://${server.address}:${local.server.port}${server.servlet.context-path:}"
										+ DemoController.CONSOLE + "/"));
		}
	}

	@EventListener
	void stopAll(ContextClosedEvent event) throws InterruptedException {
		if (event.getApplicationContext().equals(this.first)) {
			synchronized (this) {
				this.worker.execute(() -> IDS.forEach(this::close));
				this.worker.shutdown();
			}
			this.worker.awaitTermination(1, TimeUnit.MINUTES);
		}
	}

	synchronized Map<String, State> states() {
		this.states.replaceAll((id, state) -> (state == State.UNPLUGGED && !hasSession(id)) ? State.EXPIRED : state);
		return new TreeMap<>(this.states);
	}

	private boolean hasSession(String id) {
		return this.first.getBean(ShardManager.class)
			.describe()
			.participants()
			.stream()
			.anyMatch((participant) -> participant.id().equals(id));
	}

	synchronized CompletableFuture<Void> start(String id) {
		this.states.replace(id, State.EXPIRED, State.STOPPED);
		return change(id, State.STOPPED, State.STARTING, () -> open(id));
	}

	CompletableFuture<Void> stop(String id) {
		return change(id, State.RUNNING, State.STOPPING, () -> close(id));
	}

	synchronized void unplug(String id) {
		if (!this.worker.isShutdown() && this.states.replace(id, State.RUNNING, State.UNPLUGGED)) {
			this.worker.execute(() -> disconnect(Objects.requireNonNull(this.contexts.remove(id))));
		}
	}

	/** Does nothing in another state than {@code from}, as after a double click. */
	private synchronized CompletableFuture<Void> change(String id, State from, State meanwhile, Runnable action) {
		if (this.worker.isShutdown() || !this.states.replace(id, from, meanwhile)) {
			return CompletableFuture.completedFuture(null);
		}
		return CompletableFuture.runAsync(() -> {
			try {
				action.run();
			}
			finally {
				synchronized (this) {
					this.states.put(id, this.contexts.containsKey(id) ? State.RUNNING : State.STOPPED);
				}
			}
		}, this.worker);
	}

	private void open(String id) {
		if (this.worker.isShutdown()) {
			return;
		}
		MapPropertySource own = new MapPropertySource("demo-peer", Map.of("sm.participant.id", id, "server.port", 0,
				"sample.import", "none", "sm.console.enabled", false));
		// a request may have created this thread, with the web server's class loader
		Thread.currentThread().setContextClassLoader(Peers.class.getClassLoader());
		SpringApplication peer = new SpringApplicationBuilder(SampleApplication.class).main(SampleApplication.class)
			.profiles("demo", "demo-peer")
			.initializers((context) -> {
				context.getEnvironment().getPropertySources().addFirst(own);
				context.getBeanFactory().registerSingleton("mailServer", this.first.getBean(MailServer.class));
			})
			.logStartupInfo(false)
			.registerShutdownHook(false)
			.build();
		// The first instance has set up the JVM's logging. These listeners would reset it
		// while the other instances log.
		peer.setListeners(peer.getListeners()
			.stream()
			.filter((each) -> !(each instanceof LoggingApplicationListener
					|| each instanceof LoggingSystemShutdownListener))
			.toList());
		this.contexts.put(id, peer.run(this.arguments.getSourceArgs()));
	}

	private void close(String id) {
		ConfigurableApplicationContext context = this.contexts.remove(id);
		if (context != null) {
			context.close();
		}
	}

	/**
	 * Ends an instance as the loss of its host would, as far as the others can tell.
	 * Without its store it can neither hand off a shard nor end its session, and without
	 * time for a shutdown it stops serving immediately.
	 */
	private static void disconnect(ConfigurableApplicationContext context) {
		context.getEnvironment()
			.getPropertySources()
			.addFirst(
					new MapPropertySource("demo-unplug", Map.of("spring.lifecycle.timeout-per-shutdown-phase", "1ms")));
		context.getBean(CoordinationStore.class).close();
		context.close();
	}

	enum State {

		STARTING, RUNNING, STOPPING, STOPPED,

		/** Its session still holds its shards and its id, so it cannot start yet. */
		UNPLUGGED,

		/** It was unplugged, and its session has expired since. */
		EXPIRED

	}

}
