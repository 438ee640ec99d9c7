package dev.sm.autoconfigure;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.LocalDate;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

import dev.sm.autoconfigure.WithoutHandlerTests.ReactiveApplication;
import dev.sm.autoconfigure.WithoutHandlerTests.ServletApplication;
import dev.sm.autoconfigure.routing.SmWebRoutingAutoConfiguration;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.KeyRoutes;
import dev.sm.internal.routing.key.RequestView;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.web.ShardKey;
import dev.sm.shard.Shard;
import jakarta.persistence.Entity;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.propertyeditors.StringTrimmerEditor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.annotation.Id;
import org.springframework.data.repository.Repository;
import org.springframework.format.annotation.NumberFormat;
import org.springframework.web.bind.WebDataBinder;
import org.springframework.web.bind.annotation.CookieValue;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.InitBinder;
import org.springframework.web.bind.annotation.ModelAttribute;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.method.HandlerMethod;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/**
 * Tests for the key that a method gets, with two instances whose own service has no
 * handler.
 */
@Tag("full")
@Timeout(60)
class ShardKeyTests {

	private static final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private final String name = "spring.application.name=" + UUID.randomUUID();

	@ParameterizedTest
	@ValueSource(classes = { ServletApplication.class, ReactiveApplication.class })
	void aMethodRunsOnlyAtTheOwnerOfItsArgument(Class<?> application) throws Exception {
		try (ConfigurableApplicationContext first = start(application);
				ConfigurableApplicationContext second = start(application)) {
			for (ApplicationContext instance : List.of(first, second)) {
				ShardManager manager = instance.getBean(ShardManager.class);
				await().until(() -> manager.held().size() == 2
						&& !manager.forService("pumps").assignment().owners().isEmpty());
			}
			for (int key = 1; key < 6; key++) {
				for (String path : List.of("/long/00%d", "/long/0x%d", "/long/+%d;a=b", "/method/00%d",
						"/optional?key=0%d", "/text?key%%5B%%5D=%d", "/optional?key=%d&key=9", "/segment/00%d",
						"/routed/path/00%d/x", "/routed/param?key=0%d&key=9", "/routed/plain?key=0%d",
						"/routed/described?key=0%d", "/typed/%d")) {
					assertThat(ask(first, path.formatted(key), null)).as(path).isEqualTo("200 owner of " + key);
				}
				// only the method's binder knows that this is the same key
				assertRefusedOrOwned(List.of(first, second), "/text?key=%20" + key, null, "" + key);
				checkAttributes(first, second, key);
				if (application == ServletApplication.class) {
					checkServlets(first, second, key);
				}
			}
			assertThat(ask(first, "/optional", null)).isEqualTo("200 no key");
			assertThat(ask(first, "/long/x", null)).startsWith("400");
			assertThat(ask(first, "/routed/plain?key=x", null)).startsWith("400");
			assertThat(ask(first, "/cookie", null)).isEqualTo("200 owner of 5");
			for (ApplicationContext instance : List.of(first, second)) {
				assertThat(ask(instance, "/flag", null)).isEqualTo("200 owner of false");
				assertThat(ask(instance, "/default?key=%20", null)).isEqualTo("200 owner of 5");
				assertThat(ask(instance, "/pumps/north", null)).isEqualTo("200 north");
				assertThat(ask(instance, "/pumps/west", null)).startsWith("404");
			}
		}
	}

	/** See https://github.com/observatorium/api/pull/595. */
	private static void checkAttributes(ApplicationContext first, ApplicationContext second, int key) throws Exception {
		for (String path : List.of("/attribute?key=", "/routed/attribute?key=", "/routed/path/")) {
			assertThat(ask(first, path + key, "text=a")).as(path).isEqualTo("200 owner of " + key);
			for (String form : List.of("key=9", "Key=9", "!key=9", "Key=0", "key=0")) {
				assertThat(ask(first, path + key, form)).as(path + form).matches("(400|421) .*|200 owner of .*");
			}
		}
		for (int other = 0; other < 9; other++) {
			assertRefusedOrOwned(List.of(first), "/routed/path/" + key + "/shard", "key=" + other, "" + other);
		}
		assertRefusedOrOwned(List.of(first, second), "/routed/path/0" + key, "", "" + key);
		assertRefusedOrOwned(List.of(first, second), "/routed/path/9?key=" + key, "", "" + key);
		assertRefusedOrOwned(List.of(first, second), "/routed/text?key=%20" + key, null, "" + key);
		assertThat(ask(first, "/attribute", "key=" + key)).matches("(400|421) .*form.*|200 owner of .*");
		assertThat(ask(first, "/attribute?key=9&key=" + key, "")).startsWith("400").contains("send it once");
	}

	private static void checkServlets(ApplicationContext first, ApplicationContext second, int key) throws Exception {
		assertThat(ask(first, "/routed/servlet?key=" + key, "key=9")).isEqualTo("200 owner of " + key);
		assertThat(ask(first, "/routed/servlet?key%5B%5D=9", "key=" + key)).startsWith("400").contains("in the query");
		// https://github.com/envoyproxy/envoy/issues/26345
		assertThat(ask(first, "/routed/servlet?key=9&key=" + key, null)).startsWith("400").contains("send it once");
		// the rest of the path is also that of a controller
		assertThat(ask(first, "/own/long/9?key=" + key, null)).isEqualTo("200 owner of " + key);
		assertRefusedOrOwned(List.of(first), "/routed/path/9/optional", "key=" + key, "" + key);
		assertThat(ask(first, "/day/0" + key + ".11.21", null)).isEqualTo("200 owner of 2021-11-0" + key);
		assertThat(ask(first, "/save/" + key, "save=1")).isEqualTo("200 owner of " + key);
		assertThat(ask(first, "/delete/" + key, "_method=DELETE")).isEqualTo("200 owner of " + key);
		assertRefusedOrOwned(List.of(first), "/form?key=a", "key=" + key, "a," + key);
		for (String path : List.of("/form", "/forward?to=" + key, "/dispatch?to=" + key)) {
			String form = path.equals("/form") ? "key=" + key : null;
			assertThat(List.of(ask(first, path, form), ask(second, path, form))).as(path)
				.contains("200 owner of " + key)
				.anyMatch((answer) -> answer.startsWith("421") && answer.contains("not in a form"));
		}
	}

	private static void assertRefusedOrOwned(List<ApplicationContext> instances, String path, String form, String key)
			throws Exception {
		for (ApplicationContext instance : instances) {
			assertThat(ask(instance, path, form)).as(path).matches("421 .*|200 owner of " + key);
		}
	}

	@Test
	void aMisplacedKeyFailsTheStart() {
		Map.of(Body.class, "cannot be in the body", NoController.class, "no request mapping", NoMapping.class,
				"no request mapping", Twice.class, "2 times", Many.class, "one value", Misspelled.class,
				"path variable 'user'", OtherService.class, "service 'other'", NoSegment.class, "segment 3",
				Dated.class, "time zone", Repeated.class, "Name a header")
			.forEach((type, message) -> new WebApplicationContextRunner()
				.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmWebRoutingAutoConfiguration.class,
						WebMvcAutoConfiguration.class))
				.withPropertyValues(this.name)
				.withBean(type)
				.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(message)));
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void theFirstRequestWithoutAKeyIsLogged(CapturedOutput output) throws NoSuchMethodException {
		KeyRoute route = new KeyRoutes(new DefaultListableBeanFactory(), "none", List.of())
			.of(new HandlerMethod(new Misspelt(), Misspelt.class.getDeclaredMethod("get")));
		RequestView request = ProxyFactory.getProxy(RequestView.class,
				(MethodInterceptor) (call) -> call.getMethod().getName().equals("method") ? "GET" : null);
		route.find(request);
		route.find(request);
		assertThat(output).containsOnlyOnce("has no key in 'param:usr'");
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void doubtfulRoutesAreLogged(CapturedOutput output) {
		String routes = "sm.routing.forward.routes.";
		new WebApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmWebRoutingAutoConfiguration.class,
					WebMvcAutoConfiguration.class))
			.withPropertyValues(this.name, routes + "a.path=/carts/{id}/**", routes + "a.key=path:id",
					routes + "b.path=/api/carts/{id}", routes + "b.key=path:2")
			.withBean(Unkeyed.class)
			.withBean(Buttons.class)
			.run((context) -> context.getBean("smKeyFinder"));
		assertThat(output).containsOnlyOnce("matches no method")
			.contains("The route '/api/carts/{id}'", "'path:2' is the same for all requests", "A form cannot choose");
	}

	@Test
	void anEntityIsNoKey() {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("notes", new Repository<Note, String>() {
		});
		KeyRoutes routes = new KeyRoutes(beans, "none", List.of());
		Function<String, KeyRoute> route = (method) -> routes.of(new HandlerMethod(new Entities(),
				BeanUtils.findDeclaredMethodWithMinimalParameters(Entities.class, method)));
		for (String method : List.of("jpa", "jdbc", "unannotated")) {
			assertThatIllegalStateException().isThrownBy(() -> route.apply(method))
				.withMessageContaining("@ShardKey(\"path:id\")");
		}
		assertThat(route.apply("id")).isNotNull();
	}

	private ConfigurableApplicationContext start(Class<?> application) {
		boolean servlet = application == ServletApplication.class;
		return new SpringApplicationBuilder(application, Keys.class, Pumps.class)
			.sources(servlet ? new Class<?>[] { Servlets.class, Plain.class } : new Class<?>[0])
			.properties(this.name, "server.port=0", "server.address=127.0.0.1", "server.shutdown=immediate",
					"sm.shards.count=4", "sm.routing.forward.shutdown-grace-period=0s", "spring.main.banner-mode=off",
					"spring.mvc.hiddenmethod.filter.enabled=true", "server.servlet.context-path=/app",
					"spring.webflux.base-path=/app", "test.name=key")
			// in this order, so that the first route finds no key for some paths
			.run("--sm.routing.forward.routes.a.path=/routed/**", "--sm.routing.forward.routes.a.key=header:X-None",
					"--sm.routing.forward.routes.b.path=/routed/path/{id}/**",
					"--sm.routing.forward.routes.b.key=path:id", "--sm.routing.forward.routes.c.path=/routed/*",
					"--sm.routing.forward.routes.c.key=param:key", "--sm.routing.forward.routes.d.path=/own/**",
					"--sm.routing.forward.routes.d.key=param:key",
					"--spring.main.web-application-type=" + (servlet ? "servlet" : "reactive"));
	}

	private static String ask(ApplicationContext context, String path, String form) throws Exception {
		HttpRequest.Builder request = HttpRequest.newBuilder(URI
			.create("http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/app" + path));
		request.header("Accept-Language", "de");
		if (form != null) {
			request.header("Content-Type", "application/x-www-form-urlencoded").POST(BodyPublishers.ofString(form));
		}
		HttpResponse<String> response = client.send(request.build(), BodyHandlers.ofString());
		return response.statusCode() + " " + response.body().strip();
	}

	interface Api {

		@GetMapping("/long/{key}")
		String number(Shard shard, @ShardKey @PathVariable("key") long number);

	}

	@RestController
	record Keys(ShardRouter router) implements Api {

		@InitBinder
		void trim(WebDataBinder binder) {
			binder.registerCustomEditor(String.class, new StringTrimmerEditor(false));
		}

		@GetMapping("/day/{key}")
		String day(@ShardKey @PathVariable LocalDate key) {
			return ran(key);
		}

		@GetMapping("/flag")
		String flag(@ShardKey @RequestParam(required = false) boolean key) {
			return ran(key);
		}

		@GetMapping("/default")
		String withDefault(@ShardKey @RequestParam(defaultValue = "#{2 + 3}") Long key) {
			return ran(key);
		}

		String ran(Object key) {
			return (this.router.isOwner(key.toString()) ? "owner of " : "not the owner of ") + key;
		}

		@Override
		public String number(Shard shard, long number) {
			return shard.id().equals(this.router.shardFor("" + number)) ? ran(number) : "another shard";
		}

		@GetMapping("/method/{key}")
		@ShardKey("path:key")
		String method(@PathVariable int key) {
			return ran(key);
		}

		@GetMapping("/optional")
		String optional(@ShardKey @RequestParam("${test.name}") Optional<Long> key) {
			return key.map(this::ran).orElse("no key");
		}

		@GetMapping("/text")
		String text(@ShardKey @RequestParam String key) {
			return ran(key);
		}

		@GetMapping("/segment/{key}")
		@ShardKey("path:2")
		String segment(@PathVariable long key) {
			return ran(key);
		}

		@PostMapping("/attribute")
		@ShardKey("param:${test.name}")
		String attribute(@ModelAttribute Form form) {
			return ran(form.key);
		}

		@PostMapping({ "/routed/attribute", "/routed/path/{key}" })
		String routedAttribute(Form form) {
			return ran(form.key);
		}

		@GetMapping("/routed/path/{key}/x")
		String routedPath(Shard shard, @PathVariable long key) {
			return number(shard, key);
		}

		@GetMapping("/routed/param")
		String routedParam(@RequestParam long key) {
			return ran(key);
		}

		@GetMapping("/routed/plain")
		String routedPlain(long key) {
			return ran(key);
		}

		@GetMapping("/routed/described")
		String routedDescribed(@NumberFormat Optional<Long> key) {
			return ran(key.orElseThrow());
		}

		@PostMapping("/routed/path/{key}/shard")
		String shardOfAttribute(Shard shard, Form form) {
			return number(shard, form.key);
		}

		@GetMapping("/typed/{key}")
		@ShardKey("path:key")
		String typed(@PathVariable Typed key) {
			return ran(key.text());
		}

		@GetMapping("/routed/text")
		String routedText(@RequestParam String key) {
			return ran(key);
		}

		@GetMapping("/cookie")
		String cookie(@ShardKey @CookieValue(defaultValue = "${absent:05}") int key) {
			return ran(key);
		}

		@GetMapping("/pumps/{pump}")
		@ShardKey(value = "path:2", service = "pumps")
		String pump(Shard shard) {
			return shard.id();
		}

	}

	@RestController
	record Servlets(Keys keys) {

		@PostMapping("/form")
		String form(@ShardKey @RequestParam String key) {
			return this.keys.ran(key);
		}

		@PostMapping(path = "/save/{key}", params = "save")
		String save(@ShardKey @PathVariable String key) {
			return this.keys.ran(key);
		}

		@PostMapping("/routed/path/{key}/optional")
		String optional(@ModelAttribute Optional<Form> form) {
			return this.keys.ran(form.orElseThrow().key);
		}

		@DeleteMapping("/delete/{key}")
		String delete(@ShardKey @PathVariable String key) {
			return this.keys.ran(key);
		}

		@GetMapping("/forward")
		void forward(@RequestParam int to, HttpServletRequest request, HttpServletResponse response) throws Exception {
			request.getRequestDispatcher("/long/" + to).forward(request, response);
		}

		@GetMapping("/dispatch")
		void dispatch(@RequestParam int to, HttpServletRequest request, HttpServletResponse response) {
			request.startAsync().dispatch("/long/" + to);
		}

	}

	public record Typed(String text) {
	}

	public static class Form {

		private long key;

		public void setKey(long key) {
			this.key = key;
		}

	}

	static class Plain extends ServletRegistrationBean<HttpServlet> {

		Plain(Keys keys) {
			super(new HttpServlet() {

				private static final long serialVersionUID = 1;

				@Override
				protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
					response.getWriter().print(keys.ran(request.getParameter("key")));
				}

			}, "/routed/servlet", "/own/*");
		}

	}

	@ShardHandler("pumps")
	static class Pumps {

		@ShardIds
		List<String> pumps() {
			return List.of("north");
		}

	}

	@RestController
	static class Body {

		@PostMapping("/")
		void post(@ShardKey @RequestBody String key) {
		}

	}

	static class NoController {

		void call(@ShardKey String key) {
		}

	}

	@RestController
	static class NoMapping {

		void call(@ShardKey @RequestParam String key) {
		}

	}

	@RestController
	static class Twice {

		@GetMapping("/")
		void get(@ShardKey @RequestParam String one, @ShardKey @RequestParam String two) {
		}

	}

	@Entity
	static class Device {

	}

	record Row(@Id long id) {
	}

	record Note(String id) {
	}

	record NoteId(String id) {
	}

	static class Entities {

		void jpa(@ShardKey @PathVariable Device id) {
		}

		void jdbc(@ShardKey @PathVariable Optional<Row> id) {
		}

		void unannotated(@ShardKey @PathVariable Note id) {
		}

		void id(@ShardKey @PathVariable NoteId id) {
		}

	}

	@RestController
	static class Many {

		@GetMapping("/")
		void get(@ShardKey @RequestParam List<String> keys) {
		}

	}

	@RestController
	static class Misspelled {

		@GetMapping("/{users}")
		void get(@ShardKey @PathVariable String user) {
		}

	}

	@RestController
	static class NoSegment {

		@GetMapping("/a/{b}")
		@ShardKey("path:3")
		void get() {
		}

	}

	@RestController
	static class OtherService {

		@GetMapping("/")
		void get(@ShardKey(service = "other") @RequestParam String key) {
		}

	}

	@RestController
	static class Unkeyed {

		@GetMapping("/carts/{cart}")
		void get() {
		}

	}

	static class Misspelt {

		@ShardKey("param:usr")
		void get() {
		}

	}

	@RestController
	static class Dated {

		@GetMapping("/{day}")
		void get(@ShardKey @PathVariable Day day) {
		}

		record Day(int site, Date date) {
		}

	}

	@RestController
	static class Repeated {

		@PostMapping("/{key}")
		void post(@ShardKey(idempotencyKey = "true") @PathVariable String key) {
		}

	}

	@RestController
	static class Buttons {

		@PostMapping(path = "/either/{key}", params = "save")
		void keyed(@ShardKey @PathVariable long key) {
		}

		@PostMapping("/either/{key}")
		void unkeyed() {
		}

	}

}
