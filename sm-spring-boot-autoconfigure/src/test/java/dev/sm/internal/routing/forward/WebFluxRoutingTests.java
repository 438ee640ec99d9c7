package dev.sm.internal.routing.forward;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.routing.ServedShards;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.web.ShardKey;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import org.springframework.http.ResponseEntity;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance with Spring WebFlux and one with Spring MVC, which both take requests of
 * the other. {@link WebFluxForwardingTests} is longer.
 */
@Timeout(60)
class WebFluxRoutingTests {

	private static final String[] LOOKUP = { "spring.main.sources=" + Selected.class.getName(),
			"spring.mvc.apiversion.use.header=X-Version", "spring.webflux.apiversion.use.header=X-Version",
			"spring.mvc.apiversion.default=1", "spring.webflux.apiversion.default=1",
			"spring.mvc.hiddenmethod.filter.enabled=true", "spring.webflux.hiddenmethod.filter.enabled=true" };

	private final HttpClient client = HttpClient.newHttpClient();

	@Test
	void theOwnerAnswersWhereverTheKeyIs() throws Exception {
		try (RoutedApplication first = WebFluxApplication.start("/webflux-routing", "p1", LOOKUP);
				RoutedApplication second = RoutedApplication.start("/webflux-routing", "p2", LOOKUP)) {
			RoutedApplication.awaitSpread(first, second);
			for (String key : List.of("a", "b", "c", "d", "e", "f")) {
				String owner = first.bean(ShardRouter.class).ownerFor(key).orElseThrow().participantId();
				for (RoutedApplication instance : List.of(first, second)) {
					assertThat(send(instance, "/path/" + key)).contains("\"at\":\"" + owner + "\"");
					assertThat(send(instance, "/param?key=" + key)).isEqualTo(owner);
					assertThat(send(instance, "/header", "X-Key", key)).isEqualTo(owner);
					assertThat(send(instance, "/cookie", "Cookie", "key=" + key)).isEqualTo(owner);
					assertThat(send(instance, "/selected/" + key + "/other")).isEqualTo(owner);
					assertThat(send(instance, "/selected/other/" + key, "X-Version", "2")).isEqualTo(owner);
					HttpRequest form = HttpRequest.newBuilder(URI.create(instance.url() + "/selected/" + key))
						.header("Content-Type", "application/x-www-form-urlencoded")
						.POST(BodyPublishers.ofString("_method=delete"))
						.build();
					assertThat(this.client.send(form, BodyHandlers.ofString()).body()).isEqualTo(owner);
				}
			}
			for (RoutedApplication instance : List.of(first, second)) {
				for (int shard = 0; shard < 8; shard++) {
					HttpRequest post = HttpRequest.newBuilder(URI.create(instance.url() + "/body/" + shard))
						.POST(BodyPublishers.ofString("{\"a\":1}"))
						.build();
					HttpResponse<String> response = this.client.send(post, BodyHandlers.ofString());
					assertThat(response.body()).startsWith("7 ");
					assertThat(response.headers().firstValue("X-At"))
						.contains(first.manager().assignment().owners().get(Integer.toString(shard)).participantId());
				}
			}
		}
	}

	// Spring MVC decodes a cookie, and Spring WebFlux does not.
	// https://github.com/dapr/dapr/issues/10409
	@Test
	void cookieNamesTheShardThatTheMethodGets() throws Exception {
		try (RoutedApplication first = WebFluxApplication.start("/webflux-cookie", "p1");
				RoutedApplication second = WebFluxApplication.start("/webflux-cookie", "p2")) {
			first.manager()
				.ensure(List.of(ShardSpec.builder("a b").pin("p1").build(),
						ShardSpec.builder("a%20b").pin("p2").build()));
			Awaitility.await()
				.atMost(Duration.ofSeconds(20))
				.until(() -> first.handler().added.contains("a b") && second.handler().added.contains("a%20b"));
			for (RoutedApplication instance : List.of(first, second)) {
				assertThat(send(instance, "/named-cookie", "Cookie", "id=a%20b")).isEqualTo("a%20b at p2");
			}
		}
	}

	/** https://github.com/spring-cloud/spring-cloud-gateway/issues/1759 */
	@Test
	@Tag("full")
	void aControllerUnderABasePathDoesNotSeeTheForwardingHeader() throws Exception {
		String base = "spring.webflux.base-path=/app";
		try (RoutedApplication first = WebFluxApplication.start("/webflux-base", "p1", base);
				RoutedApplication second = WebFluxApplication.start("/webflux-base", "p2", base)) {
			RoutedApplication.awaitSpread(first, second);
			assertThat(send(first, "/app/seen/" + second.handler().added.iterator().next()))
				.contains("\"at\":\"p2\"", "header host")
				.doesNotContainIgnoringCase(ForwardingInfo.HEADER);
		}
	}

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	@Tag("full")
	void anEventStreamEndsIfItBeginsAfterItsShardHasLeft(boolean reactive) throws Exception {
		String[] properties = { "spring.main.sources=" + LateEvents.class.getName(),
				"sm.routing.forward.drain-timeout=0s" };
		try (RoutedApplication owner = reactive ? WebFluxApplication.start("/late-flux", "p1", properties)
				: RoutedApplication.start("/late-mvc", "p1", properties)) {
			ServedShards served = owner.bean(ServedShards.class);
			Awaitility.await().until(() -> served.held("routed", "0") != null);
			HttpRequest request = HttpRequest
				.newBuilder(URI.create(owner.url() + (reactive ? "/late-flux/0" : "/late/0")))
				.build();
			assertThat(this.client.sendAsync(request, BodyHandlers.ofString()).get(10, TimeUnit.SECONDS).statusCode())
				.isEqualTo(200);
		}
	}

	private String send(RoutedApplication instance, String path, String... headers) throws Exception {
		HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(instance.url() + path));
		return this.client
			.send(((headers.length > 0) ? request.headers(headers) : request).build(), BodyHandlers.ofString())
			.body();
	}

	/** Loses its shard, and then begins an event stream. */
	@RestController
	record LateEvents(ServedShards served) {

		@GetMapping("/late/{id}")
		Flux<ServerSentEvent<String>> events(@ShardKey(shardId = true) @PathVariable String id, Shard shard)
				throws Exception {
			this.served.around(ShardCallback.NONE).drop(shard);
			return Flux.never();
		}

		@GetMapping("/late-flux/{id}")
		Mono<ResponseEntity<Flux<ServerSentEvent<String>>>> later(@ShardKey(shardId = true) @PathVariable String id,
				Shard shard) throws Exception {
			return Mono.just(ResponseEntity.ok(events(id, shard))).delayElement(Duration.ofMillis(50));
		}

	}

	/** Methods that the API version or the parameter {@code _method} selects. */
	@RestController
	static class Selected {

		private final String self;

		Selected(OwnershipSettings settings) {
			this.self = settings.participantId();
		}

		@GetMapping(path = "/selected/{a}/{b}", version = "1")
		String first(@ShardKey @PathVariable String a) {
			return this.self;
		}

		@GetMapping(path = "/selected/{a}/{b}", version = "2")
		String second(@ShardKey @PathVariable String b) {
			return this.self;
		}

		@DeleteMapping("/selected/{key}")
		String delete(@ShardKey @PathVariable String key) {
			return this.self;
		}

	}

}
