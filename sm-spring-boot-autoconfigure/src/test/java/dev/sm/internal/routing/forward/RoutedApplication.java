package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.Principal;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmClientRoutingAutoConfiguration;
import dev.sm.autoconfigure.routing.SmWebRoutingAutoConfiguration;
import dev.sm.fixture.JettyOnRequest;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.OnShardPrepare;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.coordination.session.SharedSecret;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.servlet.OriginalClientValve;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.web.ShardKey;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import io.micrometer.observation.ObservationRegistry;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.apache.catalina.Context;
import org.apache.catalina.Pipeline;
import org.apache.catalina.authenticator.SSLAuthenticator;
import org.apache.catalina.realm.GenericPrincipal;
import org.apache.catalina.realm.NullRealm;
import org.awaitility.Awaitility;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.jetty.JettyWebServer;
import org.springframework.boot.jetty.autoconfigure.servlet.JettyServletWebServerAutoConfiguration;
import org.springframework.boot.servlet.autoconfigure.HttpEncodingAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One instance of an application whose controller wants its requests at the owner.
 */
final class RoutedApplication implements AutoCloseable {

	private final ConfigurableApplicationContext context;

	private RoutedApplication(ConfigurableApplicationContext context) {
		this.context = context;
	}

	static RoutedApplication start(String prefix, String id, String... properties) {
		return start(Application.class, prefix, id, properties);
	}

	static RoutedApplication startOnJetty(String prefix, String id, String... properties) {
		RoutedApplication started = start(prefix, id,
				Stream.concat(Stream.of(properties), Stream.of(JettyOnRequest.PROPERTY)).toArray(String[]::new));
		assertThat(((WebServerApplicationContext) started.context).getWebServer()).isInstanceOf(JettyWebServer.class);
		return started;
	}

	static RoutedApplication start(Class<?> application, String prefix, String id, String... properties) {
		return new RoutedApplication(
				new SpringApplicationBuilder(application).bannerMode(org.springframework.boot.Banner.Mode.OFF)
					.properties("server.port=0", "server.address=127.0.0.1", "spring.application.name=routed",
							"sm.shards.count=8", "sm.coordination.prefix=" + prefix, "sm.participant.id=" + id,
							"sm.routing.forward.shutdown-grace-period=0s",
							// a busy machine must not decide a test
							"sm.routing.forward.connect-timeout=20s", "sm.routing.forward.owner-wait=20s")
					.run(Stream.of(properties).map("--"::concat).toArray(String[]::new)));
	}

	/** Waits until each serves half of the fixed shards, and both know it. */
	static void awaitSpread(RoutedApplication first, RoutedApplication second) {
		Awaitility.await()
			.pollDelay(Duration.ZERO)
			.pollInterval(Duration.ofMillis(20))
			.atMost(Duration.ofSeconds(30))
			.until(() -> first.servesHalf(second) && second.servesHalf(first));
	}

	/**
	 * Whether it serves half of the fixed shards, and is ready to forward.
	 * @param others instances that must know that too
	 */
	boolean servesHalf(RoutedApplication... others) {
		String id = bean(OwnershipSettings.class).participantId();
		List<String> served = IntStream.range(0, 8)
			.mapToObj(Integer::toString)
			.filter((shard) -> bean(ServedShards.class).held("routed", shard) != null)
			.toList();
		return served.size() == 4 && !bean(SharedSecret.class).secrets().isEmpty()
				&& Stream.concat(Stream.of(this), Stream.of(others))
					.flatMap((each) -> served.stream().map(each.bean(ShardRouter.class)::ownerOf))
					.allMatch((owner) -> owner.isPresent() && owner.get().participantId().equals(id));
	}

	String url() {
		return "http://127.0.0.1:" + this.context.getEnvironment().getRequiredProperty("local.server.port");
	}

	ShardManager manager() {
		return this.context.getBean(ShardManager.class);
	}

	Handler handler() {
		return this.context.getBean(Handler.class);
	}

	Common controller() {
		return this.context.getBean(Common.class);
	}

	void say(ReadinessState state) {
		AvailabilityChangeEvent.publish(this.context, state);
	}

	/** Its session goes on. */
	void stopWebServer() {
		((WebServerApplicationContext) this.context).getWebServer().stop();
	}

	<T> T bean(Class<T> type) {
		return this.context.getBean(type);
	}

	@Override
	public void close() {
		this.context.close();
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmWebRoutingAutoConfiguration.class,
			SmClientRoutingAutoConfiguration.class, JettyServletWebServerAutoConfiguration.class,
			TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class, JacksonAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class,
			HttpEncodingAutoConfiguration.class, SslAutoConfiguration.class })
	@Import({ Handler.class, Controller.class })
	static class Application {

		/** Observes nothing until a handler is added. */
		@Bean
		ObservationRegistry observations() {
			return ObservationRegistry.create();
		}

		@Bean
		BodyWatch bodyWatch() {
			return new BodyWatch();
		}

		/** Tomcat's own login, which accepts each certificate. */
		@Bean
		@ConditionalOnProperty("test.certificate-login")
		WebServerFactoryCustomizer<TomcatServletWebServerFactory> certificateLogin() {
			return (factory) -> factory.addContextCustomizers((context) -> {
				context.getPipeline().addValve(new SSLAuthenticator());
				context.setRealm(new NullRealm() {
					@Override
					protected Principal getPrincipal(String name) {
						return new GenericPrincipal(name);
					}
				});
			});
		}

		/** As in containers that have no valves. */
		@Bean
		@ConditionalOnProperty("test.without-valve")
		WebServerFactoryCustomizer<TomcatServletWebServerFactory> withoutValve() {
			return (factory) -> factory.addContextLifecycleListeners((event) -> {
				if (event.getLifecycle() instanceof Context context && event.getType().equals("configure_start")) {
					Pipeline engine = context.getParent().getParent().getPipeline();
					Stream.of(engine.getValves())
						.filter(OriginalClientValve.class::isInstance)
						.forEach(engine::removeValve);
				}
			});
		}

	}

	/** Adds and drops when a test lets it. */
	@ShardHandler
	static class Handler {

		final Set<String> added = ConcurrentHashMap.newKeySet();

		final List<String> dropped = new CopyOnWriteArrayList<>();

		volatile CountDownLatch mayAdd = new CountDownLatch(0);

		@OnShardPrepare
		void prepare() {
		}

		@OnShardAdd
		void add(Shard shard) throws InterruptedException {
			this.mayAdd.await();
			this.added.add(shard.id());
		}

		@OnShardDrop
		void drop(Shard shard) {
			this.added.remove(shard.id());
			this.dropped.add(shard.id());
		}

	}

	/** Answers with the participant that it runs on. */
	abstract static class Common {

		volatile CountDownLatch entered = new CountDownLatch(1);

		volatile CountDownLatch mayLeave = new CountDownLatch(0);

		final CountDownLatch clientGone = new CountDownLatch(1);

		volatile String notHeldFor = "";

		final List<String> idempotencyKeys = new CopyOnWriteArrayList<>();

		final String self;

		Common(OwnershipSettings settings) {
			this.self = settings.participantId();
		}

		@GetMapping("/header")
		String header(@ShardKey @RequestHeader("X-Key") String key) {
			return this.self;
		}

		@GetMapping("/values/{id}")
		String values(@ShardKey(shardId = true) @PathVariable String id, @RequestHeader("X-A") List<String> values) {
			return values.toString();
		}

		@GetMapping("/param")
		String param(@ShardKey @RequestParam String key) {
			return this.self;
		}

		@RequestMapping("/named")
		String named(@ShardKey(shardId = true) @RequestParam String id) {
			return this.self;
		}

		@GetMapping("/named-cookie")
		String namedCookie(@ShardKey(shardId = true) @CookieValue String id) {
			return id + " at " + this.self;
		}

		@GetMapping("/cookie")
		String cookie(@ShardKey @CookieValue String key) {
			return this.self;
		}

		@GetMapping("/constant")
		String constant(@ShardKey @RequestParam ChronoUnit key) {
			return this.self;
		}

		@GetMapping("/whole/{key}")
		@ShardKey("path")
		String whole(@PathVariable String key) {
			return this.self;
		}

		@GetMapping("/expression/{a}/{b}")
		@ShardKey("#{variable('a') + '-' + variable('b')}")
		String expression() {
			return this.self;
		}

		@GetMapping("/lost/{id}")
		String lost(@ShardKey(shardId = true) @PathVariable String id) {
			if (this.notHeldFor.equals(id)) {
				this.notHeldFor = "";
				throw new ShardNotHeldException("routed", id, 1);
			}
			return this.self;
		}

		@GetMapping("/mistaken/{id}")
		String mistaken(@ShardKey(shardId = true) @PathVariable String id) {
			throw new ShardNotHeldException("routed", "another", 0);
		}

		@RequestMapping("/any/{id}")
		String any(@ShardKey(shardId = true) @PathVariable String id) {
			if (this.notHeldFor.equals(id)) {
				this.notHeldFor = "";
				throw new ShardNotHeldException("routed", id, 1);
			}
			return this.self;
		}

		@PostMapping("/once/{id}")
		String once(@ShardKey(shardId = true, idempotencyKey = "Idempotency-Key") @PathVariable String id,
				@RequestHeader("Idempotency-Key") String key) {
			this.idempotencyKeys.add(key);
			return this.self;
		}

		@RequestMapping("/standby/{id}")
		String standby(@ShardKey(shardId = true, standbys = true) @PathVariable String id) {
			return this.self;
		}

		@GetMapping("/configured/{id}")
		String configured(@PathVariable String id) {
			return this.self;
		}

	}

	/** The parts that need the Servlet API, or whose thread may wait. */
	@RestController
	static class Controller extends Common {

		Controller(OwnershipSettings settings) {
			super(settings);
		}

		@GetMapping("/path/{key}")
		Map<String, String> path(@ShardKey @PathVariable("key") String anyName, HttpServletRequest request) {
			return Map.of("at", this.self, "key", anyName, "host", request.getServerName(), "hop",
					(request.getAttribute(Arrival.class.getName()) != null) ? "yes" : "null", "authorization",
					String.valueOf(request.getHeader("Authorization")), "gone",
					String.valueOf(request.getHeader("X-Gone")), "trace",
					String.valueOf(request.getHeader("traceparent")));
		}

		@GetMapping("/certificate/{id}")
		String certificate(@ShardKey(shardId = true) @PathVariable String id, HttpServletRequest request) {
			Object chain = request.getAttribute("jakarta.servlet.request.X509Certificate");
			return this.self + " "
					+ ((chain != null) ? ((X509Certificate[]) chain)[0].getSubjectX500Principal() : "none");
		}

		@GetMapping("/login/{id}")
		String login(@ShardKey(shardId = true) @PathVariable String id, HttpServletRequest request,
				HttpServletResponse response) throws Exception {
			return request.authenticate(response)
					? request.getRemoteUser() + " " + request.getAttribute("jakarta.servlet.request.ssl_session_id")
					: null;
		}

		@GetMapping("/client/{id}")
		String client(@ShardKey(shardId = true) @PathVariable String id, HttpServletRequest request) {
			return request.getRemoteAddr() + " " + request.getRequestURL() + " " + request.isSecure();
		}

		@GetMapping("/session/{id}")
		String session(@ShardKey(shardId = true) @PathVariable String id, HttpServletRequest request) {
			return this.self + " " + request.getSession().getId();
		}

		@GetMapping("/shard/{id}")
		String shard(@ShardKey(shardId = true) @PathVariable String id) throws InterruptedException {
			this.entered.countDown();
			this.mayLeave.await(20, TimeUnit.SECONDS);
			return this.self;
		}

		@PostMapping("/body/{id}")
		ResponseEntity<String> body(@ShardKey(shardId = true) @PathVariable String id, InputStream body)
				throws Exception {
			this.mayLeave.await(20, TimeUnit.SECONDS);
			DigestInputStream digest = new DigestInputStream(body, MessageDigest.getInstance("SHA-256"));
			long length = digest.transferTo(java.io.OutputStream.nullOutputStream());
			return ResponseEntity.status(201)
				.header("X-At", this.self)
				.header("X-Many", "one", "two")
				.header("Location", "/body/" + id + "?done")
				.body(length + " " + HexFormat.of().formatHex(digest.getMessageDigest().digest()));
		}

		@GetMapping("/silent/{id}")
		SseEmitter silent(@ShardKey(shardId = true) @PathVariable String id) throws InterruptedException {
			shard(id);
			return new SseEmitter(0L);
		}

		@GetMapping("/stream/{id}")
		void stream(@ShardKey(shardId = true) @PathVariable String id, HttpServletResponse response) {
			response.setContentType("text/event-stream");
			try {
				for (int event = 0; event < 2000; event++) {
					response.getOutputStream().write(("data: " + event + "\n\n").getBytes(StandardCharsets.UTF_8));
					response.flushBuffer();
					new CountDownLatch(1).await(10, TimeUnit.MILLISECONDS);
				}
			}
			catch (IOException ex) {
				this.clientGone.countDown();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		}

	}

}
