package dev.sm.internal.routing.forward;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An instance creates its HTTP client for the first request that it forwards, whichever
 * thread does so.
 */
class FirstForwardTests {

	@Test
	void theFirstForwardedRequestMayHaveWaitedForItsOwner() throws Exception {
		try (RoutedApplication from = RoutedApplication.start("/first-forward", "p1");
				RoutedApplication to = RoutedApplication.start("/first-forward", "p2")) {
			RoutedApplication.awaitSpread(from, to);
			String shard = from.handler().added.iterator().next();
			CountDownLatch mayAdd = new CountDownLatch(1);
			to.handler().mayAdd = mayAdd;
			try {
				from.manager().move(shard, "p2");
				Awaitility.await().until(() -> from.handler().dropped.contains(shard));
				CompletableFuture<HttpResponse<String>> response = HttpClient.newHttpClient()
					.sendAsync(HttpRequest.newBuilder(URI.create(from.url() + "/shard/" + shard)).build(),
							HttpResponse.BodyHandlers.ofString());
				Awaitility.await().during(Duration.ofMillis(300)).until(() -> !response.isDone());
				mayAdd.countDown();
				assertThat(response.get(10, TimeUnit.SECONDS).body()).isEqualTo("p2");
			}
			finally {
				mayAdd.countDown();
			}
		}
	}

}
