package dev.sm.internal.call;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

import static org.assertj.core.api.Assertions.assertThat;

/** Keyed methods of controllers, in Spring MVC and in WebFlux. */
@Timeout(90)
@Tag("full")
class KeyedControllerTests {

	@ParameterizedTest
	@ValueSource(classes = { Servlet.class, Reactive.class })
	void anyInstanceAnswersForAnyKey(Class<?> server) throws Exception {
		try (Instances instances = new Instances()) {
			ConfigurableApplicationContext web = instances.start("web", List.of(server, Pages.class),
					"spring.main.web-application-type=" + server.getSimpleName(), "server.shutdown=immediate",
					"sm.participant.enabled=false");
			instances.start("owner", List.of(Pages.class));
			assertThat(get(web, "/shard/ada").body()).isEqualTo(web.getBean(ShardRouter.class).shardFor("ada"));
			assertThat(get(web, "/events/ada").body()).isEqualTo("data: ada\n\ndata: again\n\n");
			assertThat(get(web, "/conflict/ada").statusCode()).isEqualTo(409);
			assertThat(get(web, "/id/99").statusCode()).isEqualTo(404);
			assertThat(get(web, "/unknown").statusCode()).isEqualTo(502);
			assertThat(get(web, "/unavailable").statusCode()).isEqualTo(503);
		}
	}

	private HttpResponse<String> get(ConfigurableApplicationContext web, String path) throws Exception {
		URI uri = URI.create("http://127.0.0.1:" + web.getEnvironment().getProperty("local.server.port") + path);
		// a new connection each time: a reused one has hung after an error status
		HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
		return client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
	}

	@RestController
	static class Pages {

		@GetMapping("/shard/{user}")
		Mono<String> shard(@ShardKey @PathVariable String user, Shard shard) {
			return Mono.just(shard.id());
		}

		@GetMapping(path = "/events/{user}", produces = MediaType.TEXT_EVENT_STREAM_VALUE)
		Flux<String> events(@ShardKey @PathVariable String user) {
			return Flux.just(user, "again");
		}

		@GetMapping("/conflict/{user}")
		Mono<Void> conflict(@ShardKey @PathVariable String user) {
			return Mono.error(new ResponseStatusException(HttpStatus.CONFLICT));
		}

		@GetMapping("/id/{id}")
		Mono<Void> id(@ShardKey(shardId = true) @PathVariable int id) {
			return Mono.empty();
		}

		@GetMapping("/unknown")
		void unknown() {
			throw new OutcomeUnknownException("lost");
		}

		@GetMapping("/unavailable")
		void unavailable() {
			throw new OwnerUnavailableException("refused");
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class })
	static class Servlet {

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ NettyReactiveWebServerAutoConfiguration.class, HttpHandlerAutoConfiguration.class,
			WebFluxAutoConfiguration.class })
	static class Reactive {

	}

}
