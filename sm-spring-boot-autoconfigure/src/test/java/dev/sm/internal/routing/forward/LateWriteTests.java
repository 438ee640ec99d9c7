package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.io.Writer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmWebFluxAutoConfiguration;
import dev.sm.autoconfigure.routing.SmWebRoutingAutoConfiguration;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.routing.web.ShardKey;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.WebMvcAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;

/** Requests that are still running when the state of their shard leaves. */
@Tag("full")
@Timeout(120)
class LateWriteTests {

	private final HttpClient client = HttpClient.newHttpClient();

	@Test
	void servlets() {
		writesFail(Servlets.class, "servlet", List.of("text", "nothing", "blocking", "flushed"));
	}

	@Test
	void webFlux() {
		writesFail(Flux.class, "reactive", List.of("text", "nothing"));
	}

	private void writesFail(Class<?> type, String web, List<String> paths) {
		try (RoutedApplication application = RoutedApplication.start(type, "/" + UUID.randomUUID(), "a",
				"spring.main.web-application-type=" + web, "sm.shards.count=0",
				"sm.routing.forward.drain-timeout=0s")) {
			Notes notes = application.bean(Notes.class);
			application.manager().add(ShardSpec.of("s"));
			Awaitility.await()
				.atMost(Duration.ofSeconds(60))
				.until(() -> send(application, "POST", "quick").join() == 200);
			CompletableFuture<Integer> read = send(application, "GET", "text");
			List<CompletableFuture<Integer>> writes = paths.stream()
				.map((path) -> send(application, "POST", path))
				.toList();
			Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> notes.entered.get() == paths.size() + 1);
			application.manager().remove("s");
			assertThat(writes).extracting(CompletableFuture::join).containsOnly(502);
			assertThat(read.join()).isEqualTo(200);
		}
	}

	private CompletableFuture<Integer> send(RoutedApplication application, String method, String path) {
		return this.client
			.sendAsync(HttpRequest.newBuilder(URI.create(application.url() + "/" + path + "/s"))
				.version(HttpClient.Version.HTTP_1_1)
				.method(method, HttpRequest.BodyPublishers.noBody())
				.build(), HttpResponse.BodyHandlers.discarding())
			.thenApply(HttpResponse::statusCode);
	}

	@ShardHandler
	@RestController
	static class Notes {

		final AtomicInteger entered = new AtomicInteger();

		private final CompletableFuture<String> dropped = new CompletableFuture<>();

		@OnShardAdd
		void add(Shard shard, @Nullable String state) {
		}

		@OnShardDrop
		String drop(Shard shard) {
			this.dropped.complete("written");
			return "state";
		}

		@RequestMapping("/quick/{id}")
		String quick(@ShardKey @PathVariable String id) {
			return "written";
		}

		@RequestMapping("/text/{id}")
		CompletableFuture<String> text(@ShardKey @PathVariable String id) {
			this.entered.incrementAndGet();
			return this.dropped.copy();
		}

		@RequestMapping("/nothing/{id}")
		CompletableFuture<Void> nothing(@ShardKey @PathVariable String id) {
			return text(id).thenAccept((text) -> {
			});
		}

		@RequestMapping("/blocking/{id}")
		void blocking(@ShardKey @PathVariable String id) {
			text(id).join();
		}

		@RequestMapping("/flushed/{id}")
		void flushed(@ShardKey @PathVariable String id, Writer body) throws IOException {
			body.write(text(id).join());
			body.flush();
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmWebRoutingAutoConfiguration.class,
			TomcatServletWebServerAutoConfiguration.class, DispatcherServletAutoConfiguration.class,
			WebMvcAutoConfiguration.class })
	@Import(Notes.class)
	static class Servlets {

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmWebFluxAutoConfiguration.class,
			NettyReactiveWebServerAutoConfiguration.class, HttpHandlerAutoConfiguration.class,
			WebFluxAutoConfiguration.class })
	@Import(Notes.class)
	static class Flux {

	}

}
