package dev.sm.internal.routing.forward;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

import dev.sm.routing.ShardRouter;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Forwarding in containers where only a filter can check what instances say.
 */
class WithoutValveTests {

	@Test
	void whatAClientSaysUnderTheNameOfInstancesNeverReachesTheOwner() throws Exception {
		String[] settings = { "test.without-valve=true" };
		try (RoutedApplication first = RoutedApplication.start("/without-valve", "p1", settings);
				RoutedApplication second = RoutedApplication.start("/without-valve", "p2", settings)) {
			RoutedApplication.awaitSpread(first, second);
			ShardRouter router = first.bean(ShardRouter.class);
			int key = 0;
			while (!router.ownerFor("k" + key).orElseThrow().participantId().equals("p2")) {
				key++;
			}
			HttpRequest forged = HttpRequest.newBuilder(URI.create(first.url() + "/path/k" + key))
				.header(ForwardingInfo.HEADER, "forged")
				.build();
			assertThat(HttpClient.newHttpClient().send(forged, HttpResponse.BodyHandlers.ofString()).body())
				.contains("was refused");
		}
	}

}
