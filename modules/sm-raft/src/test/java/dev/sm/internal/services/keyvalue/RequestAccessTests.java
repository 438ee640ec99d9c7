package dev.sm.internal.services.keyvalue;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.apache.catalina.valves.RemoteIpValve;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.servlet.context.ServletWebServerApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.web.HttpRequestHandler;
import org.springframework.web.filter.ForwardedHeaderFilter;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.handler.SimpleUrlHandlerMapping;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * A header never makes a stranger a program on this host, whatever rewrites the address.
 */
class RequestAccessTests {

	@ParameterizedTest
	@ValueSource(classes = { Plain.class, Framework.class, Valve.class, OwnFilter.class })
	void aForwardedRequestIsNotFromThisHost(Class<?> setUp) throws Exception {
		try (var context = (ServletWebServerApplicationContext) new SpringApplicationBuilder(setUp)
			.web(WebApplicationType.SERVLET)
			.properties("server.port=0", "spring.main.banner-mode=off")
			.run()) {
			URI uri = URI.create("http://127.0.0.1:" + context.getWebServer().getPort() + "/");
			// a valve that expects a proxy marks every request
			assertThat(status(uri, null)).isEqualTo((setUp != Valve.class) ? 200 : 403);
			assertThat(status(uri, "10.0.0.66")).isEqualTo(403);
			assertThat(status(uri, "127.0.0.1")).isEqualTo(403);
			assertThat(status(uri, "127.0.0.1, 10.0.0.66")).isEqualTo(403);
		}
	}

	@Test
	void behindAProxyThisHostIsToldToSetAToken() {
		assertThatThrownBy(() -> new RequestAccess(null, false).check(new MockHttpServletRequest()))
			.hasMessageContaining("each needs a token: set 'sm.coordination.raft.http.token'");
	}

	private static int status(URI uri, String forwardedFor) throws IOException, InterruptedException {
		HttpRequest.Builder request = HttpRequest.newBuilder(uri);
		if (forwardedFor != null) {
			request.header("X-Forwarded-For", forwardedFor);
		}
		return HttpClient.newHttpClient().send(request.build(), BodyHandlers.discarding()).statusCode();
	}

	@Configuration(proxyBeanMethods = false)
	static class Plain {

		@Bean
		TomcatServletWebServerFactory server() {
			return new TomcatServletWebServerFactory(0);
		}

		@Bean
		DispatcherServlet dispatcherServlet() {
			return new DispatcherServlet();
		}

		@Bean
		SimpleUrlHandlerMapping mapping() {
			RequestAccess access = new RequestAccess(null, true);
			HttpRequestHandler handler = (request, response) -> {
				try {
					access.check(request);
				}
				catch (ResponseStatusException ex) {
					response.setStatus(403);
				}
			};
			return new SimpleUrlHandlerMapping(Map.of("/**", handler), -1);
		}

	}

	static class Framework extends Plain {

		@Bean
		ForwardedHeaderFilter forwardedHeaderFilter() {
			// reads the X-Forwarded headers
			return new ForwardedHeaderFilter(false);
		}

	}

	static class Valve extends Plain {

		@Override
		TomcatServletWebServerFactory server() {
			TomcatServletWebServerFactory server = super.server();
			server.addEngineValves(new RemoteIpValve());
			return server;
		}

	}

	static class OwnFilter extends Plain {

		@Bean
		Filter rewriting() {
			return (request, response, chain) -> chain
				.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {

					@Override
					public String getRemoteAddr() {
						return "127.0.0.1";
					}

					@Override
					public String getHeader(String name) {
						return "x-forwarded-for".equalsIgnoreCase(name) ? null : super.getHeader(name);
					}

				}, response);
		}

	}

}
