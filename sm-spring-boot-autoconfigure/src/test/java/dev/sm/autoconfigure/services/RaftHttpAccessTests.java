package dev.sm.autoconfigure.services;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.Ports;
import dev.sm.internal.coordination.raft.RaftCoordinationStore;
import dev.sm.internal.operations.endpoint.BodyLimit;
import dev.sm.internal.services.keyvalue.GroupController;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.http.converter.autoconfigure.HttpMessageConvertersAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.servlet.autoconfigure.MultipartAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.web.error.ErrorPage;
import org.springframework.boot.web.error.ErrorPageRegistrar;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.cloud.gateway.server.mvc.filter.FormFilter;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.filter.HiddenHttpMethodFilter;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.servlet.HandlerExecutionChain;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.config.annotation.EnableWebMvc;
import org.springframework.web.servlet.config.annotation.PathMatchConfigurer;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurationSupport;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The token of keys, leases and members is asked for however an application has set up
 * Spring MVC, and however a request is written. Bodies and form fields also arrive in
 * each setup.
 */
@Timeout(60)
@Tag("full")
class RaftHttpAccessTests {

	private static final String TREASURE = "treasure";

	private static final String FORM = "application/x-www-form-urlencoded";

	@TempDir
	private static Path folder;

	private static RaftCoordinationStore store;

	private static final HttpClient client = HttpClient.newHttpClient();

	@BeforeAll
	static void start() {
		String address = "localhost:" + Ports.free();
		// the first request also waits until the member has started
		Duration requestTimeout = Duration.ofSeconds(30);
		store = new RaftCoordinationStore(new RaftCoordinationStore.Settings(address, List.of(address), folder, null,
				true, requestTimeout, Duration.ofMillis(250)));
		hide();
	}

	private static void hide() {
		store.commit(Transaction.builder().put("/sm-http/kv/hidden", "t" + TREASURE).build())
			.toCompletableFuture()
			.join();
	}

	@AfterAll
	static void stop() {
		store.close();
	}

	@ParameterizedTest
	@ValueSource(classes = { Boot.class, OwnSupport.class, OwnMvc.class, Prefixed.class, SecondMapping.class,
			OwnMapping.class, Functional.class })
	void everyMethodAsksForTheToken(Class<?> setUp) {
		try (Server server = new Server(setUp)) {
			List<String> asked = new ArrayList<>();
			server.mappings().forEach((mapping) -> mapping.getHandlerMethods().forEach((info, method) -> {
				if (method.getBeanType().getPackageName().equals("dev.sm.internal.services.keyvalue")) {
					String path = info.getPatternValues().iterator().next().replaceAll("\\{.*?}", "7");
					info.getMethodsCondition().getMethods().forEach((httpMethod) -> {
						isRefused(server.ask(httpMethod.name(), path, null), httpMethod + " " + path);
						isRefused(server.ask(httpMethod.name(), path, "other"), httpMethod + " " + path);
						asked.add(httpMethod + " " + path);
					});
				}
			}));
			assertThat(asked).hasSizeGreaterThanOrEqualTo(14);
			assertThat(server.ask("GET", server.prefix() + "/sm/kv/hidden", "s3cret").body()).isEqualTo(TREASURE);
		}
	}

	/** None of these is asked with the token, so none may show or change anything. */
	@ParameterizedTest
	@ValueSource(classes = { OwnSupport.class, Prefixed.class })
	void noSpellingPassesBy(Class<?> setUp) {
		try (Server server = new Server(setUp)) {
			for (String path : List.of("/sm/kv/hidden", "/sm/kv/hidden/", "/sm/kv//hidden", "//sm/kv/hidden",
					"/sm/%6bv/hidden", "/%73m/kv/hidd%65n", "/sm;a=b/kv;c=d/hidden;e", "/sm/kv;/hidden",
					"/sm/kv/hidden.json", "/sm/x/../kv/hidden", "/x/..;/sm/kv/hidden", "/sm/kv/%2e/hidden",
					"/sm/kv/x/%2e%2e/hidden", "/sm%2fkv%2fhidden", "/sm/kv%2fhidden", "/SM/KV/hidden",
					"/sm/kv/hidden?token=s3cret", "/sm/kv/hidden%00", "/sm/kv/hidden#x")) {
				for (String httpMethod : List.of("GET", "HEAD", "OPTIONS", "PUT", "DELETE", "POST", "PATCH", "FOO")) {
					Reply reply = server.ask(httpMethod, server.prefix() + path, null);
					assertThat(reply.body()).as(httpMethod + " " + path).doesNotContain(TREASURE);
					assertThat(reply.status()).as(httpMethod + " " + path)
						.satisfies((status) -> assertThat(status >= 400 || httpMethod.equals("OPTIONS")).isTrue());
				}
			}
			assertThat(server.ask("GET", server.prefix() + "/sm/kv/hidden", "s3cret").body()).isEqualTo(TREASURE);
		}
	}

	@Test
	void noDispatchPassesBy() {
		try (Server server = new Server(Dispatching.class)) {
			for (String path : List.of("/forwarded", "/later", "/nowhere")) {
				isRefused(server.ask("GET", path, null), path);
				assertThat(server.ask("GET", path, "s3cret").body()).as(path).isEqualTo(TREASURE);
			}
		}
	}

	@Test
	void aWatchAsksForTheToken() throws Exception {
		try (Server server = new Server(OwnSupport.class)) {
			HttpRequest.Builder watch = HttpRequest.newBuilder(URI.create(server.base + "/sm/kv/hidden"))
				.header("Accept", "text/event-stream");
			HttpResponse<String> refused = client.send(watch.build(), BodyHandlers.ofString());
			assertThat(refused.statusCode()).isEqualTo(401);
			assertThat(refused.headers().firstValue("WWW-Authenticate")).hasValue("Bearer");
			HttpResponse<Stream<String>> events = client.send(watch.header("Authorization", "bearer s3cret").build(),
					BodyHandlers.ofLines());
			try (Stream<String> lines = events.body()) {
				assertThat(lines.anyMatch((line) -> line.contains(TREASURE))).isTrue();
			}
		}
	}

	@Test
	void bodiesAndParametersAreNotReadBefore() {
		try (Server server = new Server(Boot.class)) {
			isRefused(server.ask("POST", "/sm/lease/grant?ttl=x", null), "grant");
			assertThat(server.send("POST", "/sm/raft/join", null, "{nonsense").status()).isEqualTo(401);
			String tooLong = " ".repeat(BodyLimit.MAX + 1);
			assertThat(server.send("POST", "/sm/raft/join", null, tooLong).status()).isEqualTo(401);
			assertThat(server.send("POST", "/sm/raft/join", "s3cret", tooLong))
				.isEqualTo(new Reply(413, "{\"error\":\"the request body must have at most 1048576 bytes\"}"));
		}
	}

	@ParameterizedTest
	@CsvSource({ "/, /prefix", "/api, /api/prefix" })
	void aValueIsStoredAsItIsWhateverItsType(String servletPath, String prefix) {
		try (Server server = new Server(FormReaders.class, "spring.mvc.servlet.path=" + servletPath)) {
			String key = prefix + "/sm/kv/color";
			for (String type : List.of(FORM, "Application/X-WWW-Form-Urlencoded; charset=UTF-8",
					"multipart/form-data; boundary=x")) {
				String value = "100% a+b&_method=DELETE&" + type;
				assertThat(server.send("PUT", key + "?a=b", "s3cret", value, type).status()).as(type).isEqualTo(200);
				assertThat(server.ask("GET", key, "s3cret").body()).isEqualTo(value);
			}
			server.send("POST", key + "?_method=PUT", "s3cret", "blue", FORM);
			assertThat(server.ask("GET", key, "s3cret").body()).isEqualTo("blue");
		}
	}

	@Test
	void aBodyThatAFilterHasConsumedIsNotTakenAsEmpty() {
		try (Server server = new Server(BodyReader.class)) {
			assertThat(server.send("PUT", "/sm/kv/consumed", "s3cret", "blue").body()).contains("has consumed");
			assertThat(server.ask("GET", "/sm/kv/consumed", "s3cret").status()).isEqualTo(404);
		}
	}

	@Test
	void theFormFieldsOfLeasesPassTheFilterOfTheGateway() {
		try (Server server = new Server(FormReaders.class)) {
			String leases = "/prefix/sm/lease/";
			String id = server.send("POST", leases + "grant?ttl=600", "s3cret", "name=/a", FORM).body();
			server.send("POST", leases + "keepalive/" + id, "s3cret", "key=k&data=7", FORM);
			assertThat(server.send("POST", leases + "kv/k", "s3cret", "prefix=/a", FORM).body()).isEqualTo("[7]");
			assertThat(server.send("POST", leases + "kv/k", "s3cret", "prefix=/b", FORM).body()).isEqualTo("[]");
		}
	}

	@Test
	void dataThatALeaseWouldNotStoreIsRefused() {
		try (Server server = new Server(Boot.class)) {
			String path = "/sm/lease/keepalive/"
					+ server.ask("POST", "/sm/lease/grant?ttl=600&name=n", "s3cret").body();
			assertThat(server.send("POST", path, "s3cret", "{\"key\":\"k\"}").status()).isEqualTo(400);
			assertThat(server.ask("POST", path + "?data=d", "s3cret").status()).isEqualTo(400);
			assertThat(server.ask("POST", path, "s3cret").status()).isEqualTo(200);
		}
	}

	@Test
	void aChangeOfMembersIsReadEvenIfItIsDeclaredAsAForm() {
		try (Server server = new Server(FormReaders.class)) {
			assertThat(
					server.send("POST", "/prefix/sm/raft/join", "s3cret", "{\"raftAddr\":\"nonsense\"}", FORM).body())
				.contains("must be 'host:port'", "nonsense");
			assertThat(server.send("POST", "/prefix/sm/raft/leave", "s3cret", "{\"member\":\"x\"}", FORM).body())
				.contains("'member' is unknown");
			assertThat(server.send("POST", "/prefix/sm/raft/leave?id=x", "s3cret", "{}", FORM).body())
				.contains("has parameters");
		}
	}

	private record Reply(int status, String body) {

	}

	@Test
	void withoutATokenEvenThisHostIsRefused() {
		try (Server server = new Server(Boot.class, "sm.coordination.raft.http.token=")) {
			assertThat(server.ask("GET", "/sm/kv/hidden", null).status()).isEqualTo(403);
		}
	}

	private static void isRefused(Reply reply, String asked) {
		assertThat(reply.status()).as(asked).isEqualTo(401);
		assertThat(reply.body()).as(asked).doesNotContain(TREASURE, "s3cret");
	}

	/** An application with a token. */
	private static final class Server implements AutoCloseable {

		private final ConfigurableApplicationContext context;

		private final String base;

		Server(Class<?> setUp, String... properties) {
			this.context = new SpringApplicationBuilder(Application.class, setUp).web(WebApplicationType.SERVLET)
				.properties("server.port=0", "server.address=127.0.0.1", "spring.main.banner-mode=off",
						"sm.coordination.raft.http.enabled=true", "sm.coordination.raft.http.token=s3cret")
				.properties(properties)
				.run();
			this.base = "http://127.0.0.1:" + ((WebServerApplicationContext) this.context).getWebServer().getPort();
		}

		List<RequestMappingHandlerMapping> mappings() {
			return List.copyOf(this.context.getBeansOfType(RequestMappingHandlerMapping.class).values());
		}

		String prefix() {
			return this.context.getBeansOfType(Prefixed.class).isEmpty() ? "" : "/prefix";
		}

		Reply ask(String httpMethod, String path, @Nullable String token) {
			return send(httpMethod, path, token, "");
		}

		Reply send(String httpMethod, String path, @Nullable String token, String body) {
			return send(httpMethod, path, token, body, "application/json");
		}

		Reply send(String httpMethod, String path, @Nullable String token, String body, String type) {
			HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(this.base + path))
				.timeout(Duration.ofSeconds(20))
				.method(httpMethod, BodyPublishers.ofString(body));
			if (token != null) {
				request.header("Authorization", "Bearer " + token);
			}
			if (!body.isEmpty()) {
				request.header("Content-Type", type);
			}
			try {
				HttpResponse<String> reply = client.send(request.build(), BodyHandlers.ofString());
				return new Reply(reply.statusCode(), reply.body());
			}
			catch (IOException | InterruptedException ex) {
				throw new AssertionError(httpMethod + " " + path, ex);
			}
		}

		@Override
		public void close() {
			this.context.close();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class, JacksonAutoConfiguration.class, HttpMessageConvertersAutoConfiguration.class,
			SmRaftHttpAutoConfiguration.class })
	@EnableConfigurationProperties(SmProperties.class)
	static class Application {

		/** One for all, so that each application starts quickly. */
		@Bean(destroyMethod = "")
		RaftCoordinationStore store() {
			return store;
		}

	}

	/** What most applications have. */
	@Configuration(proxyBeanMethods = false)
	static class Boot {

	}

	/** Asks no {@link WebMvcConfigurer}. */
	@Configuration(proxyBeanMethods = false)
	static class OwnSupport extends WebMvcConfigurationSupport {

	}

	@Configuration(proxyBeanMethods = false)
	@EnableWebMvc
	static class OwnMvc {

	}

	@Configuration(proxyBeanMethods = false)
	static class Prefixed implements WebMvcConfigurer {

		@Override
		public void configurePathMatch(PathMatchConfigurer configurer) {
			configurer.addPathPrefix("/prefix", (type) -> true);
		}

	}

	/** Adds all that parses forms, beside the filter that Spring Boot always has. */
	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration(MultipartAutoConfiguration.class)
	@Import({ Prefixed.class, HiddenHttpMethodFilter.class, FormFilter.class })
	static class FormReaders {

	}

	@Configuration(proxyBeanMethods = false)
	static class BodyReader {

		@Bean
		Filter consuming() {
			return (request, response, chain) -> {
				request.getInputStream().readAllBytes();
				chain.doFilter(request, response);
			};
		}

	}

	/** Puts all controllers under a further path, without any interceptor. */
	@Configuration(proxyBeanMethods = false)
	static class SecondMapping {

		@Bean
		RequestMappingHandlerMapping again() {
			RequestMappingHandlerMapping mapping = new RequestMappingHandlerMapping();
			mapping.setPathPrefixes(Map.of("/again", (type) -> true));
			mapping.setOrder(Ordered.HIGHEST_PRECEDENCE);
			return mapping;
		}

	}

	/** Calls a method by itself. */
	@Configuration(proxyBeanMethods = false)
	static class OwnMapping {

		@Bean
		ByItself own(GroupController members) throws NoSuchMethodException {
			return new ByItself(new HandlerMethod(members,
					GroupController.class.getDeclaredMethod("show", HttpServletResponse.class)));
		}

		private record ByItself(HandlerMethod method) implements HandlerMapping, Ordered {

			@Override
			public @Nullable HandlerExecutionChain getHandler(HttpServletRequest request) {
				return request.getRequestURI().equals("/sm/raft") ? new HandlerExecutionChain(this.method) : null;
			}

			@Override
			public int getOrder() {
				return Ordered.HIGHEST_PRECEDENCE;
			}

		}

	}

	/** Routes of its own beside the controllers. */
	@Configuration(proxyBeanMethods = false)
	static class Functional {

		@Bean
		RouterFunction<ServerResponse> routes() {
			return RouterFunctions.route().GET("/other/**", (request) -> ServerResponse.ok().build()).build();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@Import(Dispatcher.class)
	static class Dispatching {

		@Bean
		ErrorPageRegistrar errors() {
			return (registry) -> registry.addErrorPages(new ErrorPage(HttpStatus.NOT_FOUND, "/sm/kv/hidden"));
		}

	}

	@Controller
	static class Dispatcher {

		@GetMapping("/forwarded")
		String forward() {
			return "forward:/sm/kv/hidden";
		}

		@GetMapping("/later")
		void later(HttpServletRequest request, HttpServletResponse response) {
			request.startAsync().dispatch("/sm/kv/hidden");
		}

	}

}
