package dev.sm.internal.operations.console;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import dev.sm.cache.ShardedTemplates;
import dev.sm.event.OperatorLog;
import dev.sm.internal.operations.console.ConsoleApplication.Nothing;
import dev.sm.internal.operations.event.Timeline;
import dev.sm.internal.operations.operator.OperatorService;
import dev.sm.manager.ParticipantState;
import dev.sm.manager.ShardManager;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.MethodParameter;
import org.springframework.http.MediaType;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.http.server.ServerHttpResponse;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.filter.ShallowEtagHeaderFilter;
import org.springframework.web.method.HandlerTypePredicate;
import org.springframework.web.servlet.config.annotation.PathMatchConfigurer;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;
import org.springframework.web.servlet.mvc.method.annotation.ResponseBodyAdvice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeout;

@Timeout(300)
@Tag("full")
class ConsoleTests {

	@Test
	void isOffByDefault() {
		new WebApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(dev.sm.autoconfigure.SmAutoConfiguration.class,
					dev.sm.autoconfigure.operations.SmConsoleAutoConfiguration.class))
			.run((context) -> assertThat(context).hasNotFailed()
				.doesNotHaveBean(ConsoleController.class)
				.doesNotHaveBean(ConsoleBroadcaster.class));
	}

	@Test
	void servesThePageFromHereAlone() {
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class,
				"server.servlet.context-path=/app", "sm.console.path=/ops/sm ")) {
			HttpResponse<String> base = application.get("/app/ops/sm");
			assertThat(base.statusCode()).isEqualTo(302);
			assertThat(base.headers().firstValue("Location")).contains("sm/");
			HttpResponse<String> page = application.get("/app/ops/sm/");
			assertThat(page.statusCode()).isEqualTo(200);
			assertThat(page.headers().firstValue("Content-Security-Policy").orElse("")).contains("default-src 'none'")
				.doesNotContain("unsafe");
			assertThat(page.body()).doesNotContain("http:").doesNotContain("https:").doesNotContain("=\"/");
			for (String file : List.of("main.js", "console.css", "icon.svg")) {
				HttpResponse<String> response = application.get("/app/ops/sm/" + file);
				assertThat(response.statusCode()).as(file).isEqualTo(200);
				assertThat(response.headers().firstValue("X-Content-Type-Options")).contains("nosniff");
			}
			assertThat(application.get("/app/ops/sm/nothing.js").statusCode()).isEqualTo(404);
			assertThat(application.get("/app/ops/sm/..%2findex.html").statusCode()).isBetween(400, 404);
		}
	}

	@Test
	void sendsTheStateAndStopsImmediatelyWithABrowserOpen() throws IOException {
		HttpResponse<java.io.InputStream> stream;
		long stopped;
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class)) {
			Awaitility.await().until(() -> application.bean(ShardManager.class).held().size() == 7);
			stream = application.stream("/sm/console/api/events");
			assertThat(stream.headers().firstValue("Content-Type").orElse("")).startsWith("text/event-stream");
			BufferedReader lines = new BufferedReader(new InputStreamReader(stream.body(), StandardCharsets.UTF_8));
			List<String> received = new ArrayList<>();
			while (received.stream().noneMatch((line) -> line.contains("IllegalStateException"))) {
				received.add(lines.readLine());
			}
			assertThat(received.get(0)).isEqualTo("event:hello");
			assertThat(received.get(1)).contains("\"application\":\"orders\"");
			assertThat(String.join("\n", received)).contains("event:service", "event:shards", "\"me\"");
			stopped = System.nanoTime();
		}
		// far less than the web server's grace for requests under way
		assertThat(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - stopped)).isLessThan(20);
		stream.body().close();
	}

	// https://github.com/spring-projects/spring-framework/issues/35171
	@Test
	void streamsEndAndBeginWithTheirOwnContext() throws IOException {
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class)) {
			try (var child = new GenericApplicationContext(application.context())) {
				child.refresh();
			}
			var stream = application.stream("/sm/console/api/events");
			assertThat(stream.statusCode()).isEqualTo(200);
			assertTimeout(Duration.ofSeconds(20), application.context()::stop);
			stream.body().close();
			application.context().start();
			assertThat(application.stream("/sm/console/api/events").statusCode()).isEqualTo(200);
		}
	}

	@Test
	void aManagementPortDoesNotProtectAWritableConsole() {
		assertThatThrownBy(
				() -> ConsoleApplication.start(Nothing.class, "management.server.port=0", "sm.console.read-only=false")
					.close())
			.hasStackTraceContaining("not on 'management.server.port'");
	}

	@Test
	@Timeout(25)
	void ignoresHowTheApplicationWritesResponses() throws IOException {
		try (ConsoleApplication application = ConsoleApplication.start(Envelopes.class,
				"spring.jackson.property-naming-strategy=UPPER_CAMEL_CASE",
				"spring.jackson.serialization.indent-output=true", "spring.mvc.apiversion.use.header=Version",
				"spring.mvc.apiversion.default=1")) {
			assertThat(application.get("/sm/console/").body()).startsWith("<!doctype");
			assertThat(application.get("/sm/console/api/key?key=k").body()).contains("\"key\":\"k\"");
			assertThat(application.get("/sm/console/api/key").statusCode()).isEqualTo(400);
			try (var lines = new BufferedReader(new InputStreamReader(
					application.stream("/sm/console/api/events").body(), StandardCharsets.UTF_8))) {
				assertThat(lines.readLine() + lines.readLine()).contains("data: {\"application\":\"orders\"");
			}
		}
	}

	@Test
	void refusesTooManyBrowsers() {
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class)) {
			List<HttpResponse<?>> open = new ArrayList<>();
			for (int i = 0; i < ConsoleBroadcaster.MAX_VIEWERS; i++) {
				open.add(application.stream("/sm/console/api/events"));
			}
			assertThat(open).allMatch((response) -> response.statusCode() == 200);
			HttpResponse<String> refused = application.get("/sm/console/api/events");
			assertThat(refused.statusCode()).isEqualTo(503);
			assertThat(refused.body()).contains("at most 20 browsers");
		}
	}

	@Test
	void findsAKey() {
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class,
				"spring.config.import=classpath:docs/console.yml")) {
			Awaitility.await().until(() -> application.bean(ShardManager.class).held().size() == 7);
			String found = application.get("/sm/console/api/key?key=caf%C3%A9%20%3Cb%3E").body();
			assertThat(found).contains("\"key\":\"café <b>\"", "\"services\":{\"orders\":", "\"owner\":\"me\"",
					"\"pools\":{\"default\":", "\"algorithm\":\"weighted\"");
			assertThat(application.get("/sm/console/api/key?key=").statusCode()).isEqualTo(400);
			assertThat(application.get("/sm/console/api/key?key=" + "x".repeat(1025)).body())
				.contains("'key' must have");
		}
	}

	@Test
	void onlyShowsUnlessAllowed() {
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class)) {
			HttpResponse<String> refused = application.post("/sm/console/api/operations",
					"{\"action\":\"drain\",\"service\":\"orders\",\"participant\":\"me\"}", "X-Sm-Console", "1");
			assertThat(refused.statusCode()).isEqualTo(403);
			assertThat(refused.body()).contains("sm.console.read-only");
			assertThat(application.get("/sm/console/api/permissions").body()).contains("\"operator\":false");
		}
	}

	@Test
	void operatesWhereThatIsAllowed() {
		String drain = "{\"action\":\"drain\",\"service\":\"orders\",\"participant\":\"me\"}";
		try (ConsoleApplication application = ConsoleApplication.start(Nothing.class, "sm.console.read-only=false")) {
			assertThat(application.get("/sm/console/api/permissions").body()).contains("\"operator\":true");
			// as another site's page would
			assertThat(application.post("/sm/console/api/operations", drain).statusCode()).isEqualTo(403);
			assertThat(application.post("/sm/console/api/operations", drain, "X-Sm-Console", "1").statusCode())
				.isEqualTo(200);
			Awaitility.await()
				.until(() -> application.bean(ShardManager.class)
					.describe()
					.participants()
					.get(0)
					.state() == ParticipantState.DRAINING);
			for (String bad : List.of("{}", "{\"action\":\"dance\"}",
					"{\"action\":\"remove\",\"service\":\"orders\",\"shard\":\"1\"}",
					"{\"action\":\"move\",\"service\":\"orders\",\"shard\":\"1\"}", "{\"action\":\"abort\"}", "[]")) {
				assertThat(application.post("/sm/console/api/operations", bad, "X-Sm-Console", "1").statusCode())
					.as(bad)
					.isEqualTo(400);
			}
			assertThat(application.post("/sm/console/api/operations",
					"{\"action\":\"resume\",\"service\":\"orders\",\"participant\":\"nobody\"}", "X-Sm-Console", "1")
				.statusCode()).isEqualTo(404);
			assertThat(application
				.post("/sm/console/api/operations", "{\"action\":\"drain\",\"service\":\"x\"}", "X-Sm-Console", "1")
				.statusCode()).isEqualTo(404);
			assertThat(application
				.post("/sm/console/api/operations", "{\"action\":\"end\",\"pool\":\"default\"}", "X-Sm-Console", "1")
				.statusCode()).isEqualTo(409);
		}
	}

	@Test
	void asksForARole() {
		try (ConsoleApplication application = ConsoleApplication.start(Roles.class, "sm.console.read-only=false")) {
			String drain = "{\"action\":\"drain\"}";
			assertThat(application.get("/sm/console/api/permissions").body()).contains("\"operator\":false",
					"\"csrfHeader\":\"X-CSRF\"", "\"csrfToken\":\"t0ken\"");
			assertThat(application.post("/sm/console/api/operations", drain, "X-Sm-Console", "1", "X-Role", "ADMIN")
				.statusCode()).isEqualTo(403);
			assertThat(
					application.post("/sm/console/api/operations", drain, "X-Sm-Console", "1", "X-Role", "SM_OPERATOR")
						.statusCode())
				.isEqualTo(400);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "console", "/", "/a/", "/a b", "/{x}", "/a/**", "" })
	void refusesAWrongPath(String path) {
		new WebApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(dev.sm.autoconfigure.SmAutoConfiguration.class,
					dev.sm.autoconfigure.operations.SmConsoleAutoConfiguration.class))
			.withPropertyValues("sm.console.enabled=true", "sm.console.path=" + path)
			.run((context) -> assertThat(context).hasFailed()
				.getFailure()
				.rootCause()
				.hasMessageContaining("'sm.console.path' must be a path"));
	}

	/** What Spring Security does to requests, as far as the console asks. */
	@Configuration(proxyBeanMethods = false)
	static class Roles {

		@Bean
		Filter roles() {
			return (request, response, chain) -> {
				request.setAttribute("org.springframework.security.web.csrf.CsrfToken", new Token());
				chain.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {
					@Override
					public boolean isUserInRole(String role) {
						return role.equals(getHeader("X-Role"));
					}
				}, response);
			};
		}

		@Bean
		OperatorService operatorService(ShardManager manager, ShardedTemplates templates, Timeline timeline) {
			return new OperatorService(Map.of("orders", manager), null, null, timeline, templates, () -> true, null,
					null, null, null, OperatorLog.NONE, "SM_OPERATOR");
		}

	}

	@RestControllerAdvice
	@Import(ShallowEtagHeaderFilter.class)
	static class Envelopes implements ResponseBodyAdvice<Object>, WebMvcConfigurer {

		@Override
		public void configurePathMatch(PathMatchConfigurer paths) {
			paths.addPathPrefix("/api", HandlerTypePredicate.forAnnotation(RestController.class));
		}

		@Override
		public boolean supports(MethodParameter method, Class<? extends HttpMessageConverter<?>> converter) {
			return true;
		}

		@Override
		public Object beforeBodyWrite(Object body, MethodParameter method, MediaType type,
				Class<? extends HttpMessageConverter<?>> converter, ServerHttpRequest request,
				ServerHttpResponse response) {
			return List.of("wrapped");
		}

		@ExceptionHandler
		List<String> any(Exception failure) {
			return List.of("caught");
		}

	}

	/** As Spring Security's. */
	public static final class Token {

		public String getHeaderName() {
			return "X-CSRF";
		}

		public String getToken() {
			return "t0ken";
		}

	}

}
