package dev.sm.internal.routing.forward;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;

import dev.sm.routing.ShardRouter;
import dev.sm.shard.ShardSpec;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance with Spring WebFlux and one with Spring MVC, which both take requests of
 * the other. {@link WebFluxForwardingTests} is longer.
 */
@Timeout(60)
class WebFluxRoutingTests {

	private final HttpClient client = HttpClient.newHttpClient();

	@Test
	void theOwnerAnswersWhereverTheKeyIs() throws Exception {
		try (RoutedApplication first = WebFluxApplication.start("/webflux-routing", "p1");
				RoutedApplication second = RoutedApplication.start("/webflux-routing", "p2")) {
			Awaitility.await()
				.atMost(Duration.ofSeconds(20))
				.until(() -> first.handler().added.size() == 4 && second.handler().added.size() == 4
						&& first.manager().assignment().owners().equals(second.manager().assignment().owners()));
			for (String key : List.of("a", "b", "c", "d", "e", "f")) {
				String owner = first.bean(ShardRouter.class).ownerFor(key).orElseThrow().participantId();
				for (RoutedApplication instance : List.of(first, second)) {
					assertThat(send(instance, "/path/" + key)).contains("\"at\":\"" + owner + "\"");
					assertThat(send(instance, "/param?key=" + key)).isEqualTo(owner);
					assertThat(send(instance, "/header", "X-Key", key)).isEqualTo(owner);
					assertThat(send(instance, "/cookie", "Cookie", "key=" + key)).isEqualTo(owner);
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

	private String send(RoutedApplication instance, String path, String... headers) throws Exception {
		HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(instance.url() + path));
		return this.client
			.send(((headers.length > 0) ? request.headers(headers) : request).build(), BodyHandlers.ofString())
			.body();
	}

}
