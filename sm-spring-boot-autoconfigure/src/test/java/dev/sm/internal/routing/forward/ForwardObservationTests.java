package dev.sm.internal.routing.forward;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;

import dev.sm.docs.RecordedObservations;
import dev.sm.routing.client.Owners;
import dev.sm.routing.client.ShardExchangeFilter;
import dev.sm.routing.client.ShardRequest;
import dev.sm.routing.client.ShardRequestInterceptor;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.http.client.reactive.JdkClientHttpConnector;
import org.springframework.web.client.RestClient;
import org.springframework.web.reactive.function.client.WebClient;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Requests that are sent on, and clients' attempts, are observed.
 */
@Timeout(60)
class ForwardObservationTests {

	@Test
	void forwardsAndAttemptsAreObserved() throws Exception {
		try (RoutedApplication first = RoutedApplication.start("/observed", "p1",
				"sm.routing.forward.owner-wait=200ms");
				RoutedApplication second = RoutedApplication.start("/observed", "p2")) {
			RoutedApplication.awaitSpread(first, second);
			RecordedObservations recorded = new RecordedObservations();
			ObservationRegistry registry = first.bean(ObservationRegistry.class);
			registry.observationConfig().observationHandler(new Tracer()).observationHandler(recorded);
			HttpClient client = HttpClient.newHttpClient();
			for (int number = 0; number < 20; number++) {
				URI uri = URI.create(first.url() + "/path/key-" + number);
				assertThat(client
					.send(HttpRequest.newBuilder(uri).header("traceparent", "client").build(), BodyHandlers.ofString())
					.body()).containsAnyOf("\"at\":\"p1\"", "\"trace\":\"client-p1\"");
			}
			recorded.areAsThePageSays("sm.forward");
			assertThat(recorded.named("sm.forward")).allSatisfy((context) -> {
				assertThat(context.getLowCardinalityKeyValue("outcome").getValue()).isEqualTo("answered");
				assertThat(context.getHighCardinalityKeyValue("target").getValue()).isEqualTo(second.url());
			});
			attempts(first, recorded, registry);
			String shard = second.handler().added.iterator().next();
			// the key is found too late
			client.send(HttpRequest.newBuilder(URI.create(first.url() + "/named"))
				.header("Content-Type", "application/x-www-form-urlencoded")
				.POST(HttpRequest.BodyPublishers.ofString("id=" + shard))
				.build(), BodyHandlers.discarding());
			second.stopWebServer();
			client.send(HttpRequest.newBuilder(URI.create(first.url() + "/any/" + shard)).build(),
					BodyHandlers.discarding());
			recorded.areAsThePageSays("sm.forward.request");
			assertThat(recorded.named("sm.forward.request"))
				.extracting((context) -> context.getLowCardinalityKeyValue("status").getValue() + " by "
						+ context.getLowCardinalityKeyValue("responder").getValue())
				.containsOnly("200 by owner", "421 by forwarder", "503 by forwarder");
		}
	}

	private static void attempts(RoutedApplication first, RecordedObservations recorded, ObservationRegistry registry) {
		Owners owners = Owners.learning(List.of(URI.create(first.url())));
		RestClient.builder()
			.requestFactory(new JdkClientHttpRequestFactory())
			.observationRegistry(registry)
			.requestInterceptor(new ShardRequestInterceptor(owners, registry))
			.build()
			.get()
			.uri("http://any/path/{key}", "a")
			.attributes(ShardRequest.key("a"))
			.retrieve()
			.toBodilessEntity();
		WebClient.builder()
			.clientConnector(new JdkClientHttpConnector())
			.filter(new ShardExchangeFilter(owners, registry))
			.build()
			.get()
			.uri("http://any/path/{key}", "a")
			.attributes(ShardRequest.key("a"))
			.retrieve()
			.toBodilessEntity()
			.block(Duration.ofSeconds(20));
		Awaitility.await().until(() -> recorded.named("sm.client.request").size() == 2);
		recorded.areAsThePageSays("sm.client.request");
		assertThat(recorded.named("sm.client.request").get(0).getParentObservation())
			.extracting((parent) -> parent.getContextView().getName())
			.isEqualTo("http.client.requests");
	}

	/** As a tracer does: tells the target of the trace. */
	private static final class Tracer implements ObservationHandler<SenderContext<Object>> {

		@Override
		public boolean supportsContext(Observation.Context context) {
			return context instanceof SenderContext;
		}

		@Override
		public void onStart(SenderContext<Object> context) {
			if (context.getParentObservation() != null
					&& context.getParentObservation().getContextView() instanceof ReceiverContext<?> parent) {
				context.getSetter().set(context.getCarrier(), "traceparent", trace(parent) + "-p1");
			}
		}

		private static <C> String trace(ReceiverContext<C> context) {
			return context.getGetter().get(context.getCarrier(), "traceparent");
		}

	}

}
