package dev.sm.internal.routing.forward;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmWebFluxAutoConfiguration;
import dev.sm.autoconfigure.routing.SmWebRoutingAutoConfiguration;
import dev.sm.fixture.JettyOnRequest;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.internal.routing.ServedShards;
import jakarta.servlet.ServletContext;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jetty.autoconfigure.reactive.JettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.tomcat.autoconfigure.reactive.TomcatReactiveWebServerAutoConfiguration;
import org.springframework.boot.web.context.servlet.AnnotationConfigServletWebApplicationContext;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.mock.web.MockServletContext;
import org.springframework.web.client.RestClient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * Only a keyed route needs a server that can forward.
 */
class SupportedServersTests {

	private static final String REACTIVE = "spring.main.web-application-type=reactive";

	private static final String PATH = "sm.routing.forward.routes.a.path=/a/{id}";

	private static final String KEY = "sm.routing.forward.routes.a.key=path:id";

	@Test
	void webFluxNeedsReactorNetty() {
		Map.of("Tomcat", "test.jetty=false", "Jetty", JettyOnRequest.PROPERTY)
			.forEach((server, property) -> assertThatException().isThrownBy(
					() -> RoutedApplication.start(OnServlets.class, "/servers", "p1", REACTIVE, PATH, KEY, property))
				.withMessageContaining("Spring WebFlux on " + server));
		try (RoutedApplication unkeyed = RoutedApplication.start(OnServlets.class, "/servers", "p1", REACTIVE)) {
			Integer status = RestClient.create()
				.get()
				.uri(unkeyed.url() + "/a/1")
				.exchange((request, response) -> response.getStatusCode().value());
			assertThat(status).isEqualTo(404);
		}
	}

	@Test
	void mvcNeedsTomcatOrJetty() {
		MockServletContext mock = new MockServletContext();
		ServletContext unknown = (ServletContext) Proxy.newProxyInstance(getClass().getClassLoader(),
				new Class<?>[] { ServletContext.class }, (proxy, method, arguments) -> method.invoke(mock, arguments));
		runner(unknown).run((context) -> assertThat(context).hasNotFailed());
		runner(mock).withPropertyValues(PATH, KEY).run((context) -> assertThat(context).hasNotFailed());
		runner(unknown).withPropertyValues(PATH, KEY)
			.run((context) -> assertThat(context).getFailure().hasMessageContaining("Spring MVC on "));
	}

	@Test
	void aRouteNeedsAKeyThatItsPathHas() {
		Map.of("path:user", "path variable 'user'", "path:3", "segment 3")
			.forEach((key, message) -> runner(new MockServletContext())
				.withPropertyValues(PATH, "sm.routing.forward.routes.a.key=" + key)
				.run((context) -> assertThat(context).getFailure().hasStackTraceContaining(message)));
	}

	@Test
	void aRouteNeedsAServiceOfTheApplication() {
		runner(new MockServletContext()).withPropertyValues(PATH, KEY, "sm.routing.forward.routes.a.service=other")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("routes.a.service"));
	}

	@Test
	void aRouteNeedsNoHandler() {
		runner(new MockServletContext()).withPropertyValues(PATH, KEY)
			.run((context) -> assertThat(context.getBean(ShardingRuntime.class).mayOwn()).isTrue());
	}

	@Test
	void requestsLeaveAHandlerTimeForItsDrop() {
		runner(new MockServletContext()).withPropertyValues("sm.routing.forward.drain-timeout=1m")
			.run((context) -> assertThat(context.getBean(ServedShards.class))
				.hasFieldOrPropertyWithValue("drainTimeout", Duration.ofSeconds(10).toNanos()));
	}

	private static WebApplicationContextRunner runner(ServletContext servletContext) {
		return new WebApplicationContextRunner(() -> {
			AnnotationConfigServletWebApplicationContext context = new AnnotationConfigServletWebApplicationContext();
			context.setServletContext(servletContext);
			return context;
		}).withPropertyValues("spring.application.name=servers")
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmWebRoutingAutoConfiguration.class));
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmWebFluxAutoConfiguration.class,
			JettyReactiveWebServerAutoConfiguration.class, TomcatReactiveWebServerAutoConfiguration.class,
			HttpHandlerAutoConfiguration.class, WebFluxAutoConfiguration.class })
	static class OnServlets {

	}

}
