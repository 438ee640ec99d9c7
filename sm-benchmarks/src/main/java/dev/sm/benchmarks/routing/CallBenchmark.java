package dev.sm.benchmarks.routing;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

import dev.sm.call.ShardKey;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.Ports;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.http.MediaType;
import org.springframework.http.client.HttpComponentsClientHttpRequestFactory;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/**
 * Compares a keyed call to another process with Pekko's {@code ask} over Artery with TLS,
 * and with a {@code RestClient} request to a controller on Tomcat, which has no TLS. All
 * send the same record there and back as JSON, between the same two processes, and take
 * turns. A keyed call to the caller's own instance is measured too. Only keyed calls
 * carry a logged-in user. A keyed call and a request also send 100 kB of bytes there and
 * back.
 */
final class CallBenchmark {

	private static final String USER = "ada";

	private static final int THREADS = 16;

	private static final int FILE_BYTES = 100_000;

	private static final int WARM_UP = 6;

	private static final int ROUNDS = 3;

	private static final String UNUSED_LIBRARIES = "(spring-data|jetcd|grpc|hibernate|spring-boot-(actuator|micrometer|health|data)).*";

	private CallBenchmark() {
	}

	/** The argument is the milliseconds of a turn. */
	public static void main(String[] args) throws Exception {
		int exitCode;
		try (Servers servers = new Servers()) {
			String url = servers.postgreSql();
			String keys = "--keys=" + PekkoNode.createKeyStore(servers.directory());
			int web = Ports.free();
			int pekko = Ports.free();
			servers.start(web, command(url, keys, "--server.port=" + web, "--pekko=" + pekko));
			List<String> caller = command(url, keys, "--server.port=" + Ports.free(), "--pekko=" + Ports.free(),
					"--peer.pekko=" + pekko, "--peer.web=http://127.0.0.1:" + web,
					"--turn=" + ((args.length > 0) ? args[0] : 1500));
			exitCode = new ProcessBuilder(caller).inheritIO().start().waitFor();
		}
		System.exit(exitCode);
	}

	private static List<String> command(String url, String... more) {
		List<String> arguments = new ArrayList<>(List.of("--server.address=127.0.0.1",
				"--server.tomcat.max-keep-alive-requests=-1", "--spring.main.banner-mode=off",
				"--logging.level.root=error", "--spring.application.name=calls", "--spring.datasource.url=" + url,
				"--sm.coordination.type=jdbc", "--sm.jdbc.initialize-schema=always", "--sm.peers.port=0"));
		arguments.addAll(List.of(more));
		return Jvm.of(Application.class, (library) -> !library.matches(UNUSED_LIBRARIES))
			// Pekko's transport uses Agrona, which needs that package
			.with("-Xms512m", "-Xmx512m", "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED")
			.command(arguments);
	}

	private static void measure(ApplicationContext context, PekkoNode pekko) throws Exception {
		Environment settings = context.getEnvironment();
		ShardRouter router = context.getBean(ShardRouter.class);
		Waits.until("both instances have their shards", Duration.ofMinutes(2),
				() -> context.getBean(ShardManager.class).held().size() * 2 == router.fixedShards().orElse(-1));
		Orders orders = context.getBean(Orders.class);
		Authentication user = UsernamePasswordAuthenticationToken.authenticated(USER, null,
				AuthorityUtils.createAuthorityList("ROLE_USER", "ROLE_BUYER"));
		UnaryOperator<Order> keyed = (order) -> {
			SecurityContextHolder.getContext().setAuthentication(user);
			return orders.echo(order.customer(), order);
		};
		List<Order> remote = orders(router, false);
		Map<String, Way.Client> clients = new LinkedHashMap<>();
		clients.put("sm, TLS", client(remote, keyed));
		clients.put("Pekko ask, TLS",
				client(remote, pekko.connect(settings.getRequiredProperty("peer.pekko", Integer.class))));
		RestClient rest = restClient();
		URI server = settings.getRequiredProperty("peer.web", URI.class);
		clients.put("RestClient, no TLS",
				client(remote, post(rest, server.resolve("/orders"), MediaType.APPLICATION_JSON, Order.class)));
		clients.put("sm, local", client(orders(router, true), keyed));
		clients.put("sm, 100 kB", fileClient(remote, (customer, file) -> {
			SecurityContextHolder.getContext().setAuthentication(user);
			return orders.echoFile(customer, file);
		}));
		UnaryOperator<byte[]> upload = post(rest, server.resolve("/files"), MediaType.APPLICATION_OCTET_STREAM,
				byte[].class);
		clients.put("RestClient, 100 kB", fileClient(remote, (customer, file) -> upload.apply(file)));
		compare(clients, Duration.ofMillis(settings.getRequiredProperty("turn", Long.class)));
	}

	private static void compare(Map<String, Way.Client> clients, Duration turn) throws Exception {
		List<Contender> contenders = clients.entrySet()
			.stream()
			.map((each) -> new Contender(each.getKey(), new Way(1, turn, each.getValue()),
					new Way(THREADS, turn, each.getValue())))
			.toList();
		for (int round = -WARM_UP; round < ROUNDS; round++) {
			for (Contender contender : contenders) {
				contender.many.round(round >= 0);
				if (round >= 0) {
					contender.one.round(true);
				}
			}
		}
		System.out.printf("%-20s %8s %8s %22s (medians of %d rounds)%n", "", "p50, us", "p99, us",
				"calls/s on " + THREADS + " threads", ROUNDS);
		contenders.forEach((each) -> System.out.printf("%-20s %8.0f %8.0f %,22.0f%n", each.name,
				each.one.median(1) * 1000, each.one.median(2) * 1000, each.many.median(0)));
	}

	private static List<Order> orders(ShardRouter router, boolean local) {
		return IntStream.range(0, 1000)
			.mapToObj((number) -> new Order("customer-" + number, "A1B2C3", number))
			.filter((order) -> router.isOwner(order.customer()) == local)
			.toList();
	}

	private static Way.Client client(List<Order> orders, UnaryOperator<Order> echo) {
		return (number) -> {
			Order order = orders.get(number % orders.size());
			if (!order.equals(echo.apply(order))) {
				throw new IllegalStateException(order + " did not come back");
			}
		};
	}

	private static Way.Client fileClient(List<Order> orders, BiFunction<String, byte[], byte[]> echo) {
		byte[] file = new byte[FILE_BYTES];
		new Random(1).nextBytes(file);
		return (number) -> Assert.state(
				Arrays.equals(file, echo.apply(orders.get(number % orders.size()).customer(), file)),
				"The bytes did not come back");
	}

	/** With Apache's client, which Spring Boot prefers if it is there. */
	private static RestClient restClient() {
		return RestClient.builder()
			.requestFactory(new HttpComponentsClientHttpRequestFactory(HttpClients.custom()
				.setConnectionManager(
						PoolingHttpClientConnectionManagerBuilder.create().setMaxConnPerRoute(THREADS).build())
				.build()))
			.build();
	}

	private static <T> UnaryOperator<T> post(RestClient client, URI uri, MediaType contentType, Class<T> type) {
		return (body) -> Objects
			.requireNonNull(client.post().uri(uri).contentType(contentType).body(body).retrieve().body(type));
	}

	record Order(String customer, String item, int quantity) {
	}

	private record Contender(String name, Way one, Way many) {
	}

	static class Orders {

		Order echo(@ShardKey String customer, Order order) {
			Assert.state(USER.equals(SecurityContextHolder.getContext().getAuthentication().getName()),
					"The user has not arrived");
			return order;
		}

		byte[] echoFile(@ShardKey String customer, byte[] file) {
			return file;
		}

	}

	/** Either process. The one that knows a peer makes the calls. */
	@EnableAutoConfiguration
	@RestController
	@Import(Orders.class)
	static class Application {

		public static void main(String[] args) {
			try {
				ApplicationContext context = SpringApplication.run(Application.class, args);
				Environment settings = context.getEnvironment();
				PekkoNode pekko = new PekkoNode(settings.getRequiredProperty("pekko", Integer.class),
						settings.getRequiredProperty("keys"));
				if (settings.containsProperty("peer.web")) {
					measure(context, pekko);
					System.exit(0);
				}
			}
			catch (Exception ex) {
				ex.printStackTrace(System.out);
				System.exit(1);
			}
		}

		@PostMapping("/files")
		byte[] echoFile(@RequestBody byte[] file) {
			return file;
		}

		@PostMapping("/orders")
		Order echo(@RequestBody Order order) {
			return order;
		}

	}

}
