package dev.sm.autoconfigure.routing;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.reactive.OwnerFilter;
import dev.sm.internal.routing.reactive.ReactiveKeyFinder;
import dev.sm.routing.web.ShardKey;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ReactiveWebApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.core.Ordered;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.http.server.reactive.HttpHandlerDecoratorFactory;
import org.springframework.mock.http.server.reactive.MockServerHttpRequest;
import org.springframework.mock.http.server.reactive.MockServerHttpResponse;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.filter.CharacterEncodingFilter;
import org.springframework.web.filter.OncePerRequestFilter;
import org.springframework.web.server.adapter.HttpWebHandlerAdapter;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The wiring of forwarding in a WebFlux application, without the libraries of Spring MVC,
 * and the other way round.
 */
class WebFluxTests {

	private static final String[] PROPERTIES = { "sm.coordination.prefix=/webflux", "spring.application.name=webflux" };

	private static final AutoConfigurations SM = AutoConfigurations.of(SmAutoConfiguration.class,
			SmWebFluxAutoConfiguration.class, SmWebRoutingAutoConfiguration.class);

	@Test
	void aWebFluxApplicationNeedsNoServlets() {
		new ReactiveWebApplicationContextRunner().withConfiguration(SM)
			.withConfiguration(
					AutoConfigurations.of(HttpHandlerAutoConfiguration.class, WebFluxAutoConfiguration.class))
			.withPropertyValues(PROPERTIES)
			.withUserConfiguration(Keyed.class)
			.withClassLoader(new FilteredClassLoader("jakarta.servlet", "org.springframework.web.servlet",
					"org.apache.catalina"))
			.run((context) -> {
				assertThat(context).hasSingleBean(OwnerFilter.class);
				assertThat(context.getBean(HttpHandler.class).getClass().getName()).contains("ForwardingHandler");
				// created with the first request
				assertThat(context.getBean(ReactiveKeyFinder.class)).isNotNull();
				assertThat(context.getBean(Forwarder.class)).isNotNull();
				// as the port for management, whose handler has another context
				HttpHandler management = context.getBean(HttpHandlerDecoratorFactory.class)
					.apply(new HttpWebHandlerAdapter((exchange) -> Mono.empty()));
				MockServerHttpResponse response = new MockServerHttpResponse();
				management.handle(MockServerHttpRequest.get("/").header("Sm-Hop", "any").build(), response).block();
				assertThat(response.getStatusCode()).isEqualTo(HttpStatus.FORBIDDEN);
			});
	}

	@Test
	void anApplicationWithServletsNeedsNoWebFlux() {
		new WebApplicationContextRunner().withConfiguration(SM)
			.withPropertyValues(PROPERTIES)
			.withClassLoader(new FilteredClassLoader("reactor", "org.springframework.web.reactive", "io.netty"))
			.run((context) -> assertThat(context).hasNotFailed()
				.doesNotHaveBean(OwnerFilter.class)
				.hasSingleBean(Forwarder.class));
	}

	@Test
	void servletApplicationsForwardBeforeTheirFirstFilter() {
		new WebApplicationContextRunner().withConfiguration(SM)
			.withPropertyValues(PROPERTIES)
			.withBean("first", FilterRegistrationBean.class, () -> {
				FilterRegistrationBean<OncePerRequestFilter> first = new FilterRegistrationBean<>(
						new CharacterEncodingFilter());
				first.setOrder(Ordered.HIGHEST_PRECEDENCE);
				return first;
			})
			.run((context) -> assertThat(context.getBeanProvider(FilterRegistrationBean.class).orderedStream())
				.containsSubsequence(context.getBean("smForwardingFilter", FilterRegistrationBean.class),
						context.getBean("first", FilterRegistrationBean.class)));
	}

	@RestController
	static class Keyed {

		@GetMapping("/carts/{user}")
		String cart(@ShardKey @PathVariable String user) {
			return user;
		}

	}

}
