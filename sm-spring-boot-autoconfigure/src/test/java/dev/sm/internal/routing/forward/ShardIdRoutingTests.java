package dev.sm.internal.routing.forward;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;

import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.client.Owners;
import dev.sm.routing.client.ShardRequest;
import dev.sm.routing.client.ShardRequestInterceptor;
import dev.sm.shard.AwkwardIds;
import dev.sm.shard.ShardSpec;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Requests for shards with awkward ids, all of which the second instance owns.
 */
@Timeout(60)
class ShardIdRoutingTests {

	private static RoutedApplication other;

	private static RoutedApplication owner;

	@BeforeAll
	static void start() {
		other = RoutedApplication.start("/shard-ids", "p1", "sm.routing.forward.expose-owner=true");
		owner = RoutedApplication.start("/shard-ids", "p2", "sm.routing.forward.expose-owner=true");
		other.manager().ensure(AwkwardIds.ALL.stream().map((id) -> ShardSpec.builder(id).pin("p2").build()).toList());
		Awaitility.await()
			.atMost(Duration.ofSeconds(30))
			.until(() -> owner.handler().added.containsAll(AwkwardIds.ALL)
					&& other.manager().assignment().shardsOf("p2").containsAll(Set.copyOf(AwkwardIds.ALL)));
	}

	@AfterAll
	static void stop() {
		other.close();
		owner.close();
	}

	@Test
	void ownerServesEveryIdWhereverItArrives() {
		RestClient client = client().build();
		for (RoutedApplication instance : List.of(owner, other)) {
			assertThat(client.get().uri(instance.url() + "/shard/{id}", "big boiler").retrieve().body(String.class))
				.isEqualTo("p2");
			for (String id : AwkwardIds.ALL) {
				assertThat(client.get().uri(instance.url() + "/named?id={id}", id).retrieve().body(String.class))
					.isEqualTo("p2");
			}
		}
	}

	// Spring gives the method 'id[]' if the request has no 'id'.
	@Test
	void ownerServesAnIdWhoseParameterHasBrackets() {
		URI uri = URI.create(other.url() + "/named?id%5B%5D=a");
		assertThat(client().build().get().uri(uri).retrieve().body(String.class)).isEqualTo("p2");
	}

	@Test
	void routerFindsEveryId() {
		for (String id : AwkwardIds.ALL) {
			assertThat(other.bean(ShardRouter.class).ownersOf(id)).extracting(ShardOwner::shardId).containsExactly(id);
		}
	}

	@Test
	void clientLearnsTheOwnerOfEveryId() {
		Owners owners = Owners.learning(List.of(URI.create(other.url())));
		RestClient client = client().requestInterceptor(new ShardRequestInterceptor(owners)).build();
		for (String id : AwkwardIds.ALL) {
			client.get()
				.uri("http://any/named?id={id}", id)
				.attributes(ShardRequest.shard(id))
				.retrieve()
				.toBodilessEntity();
			assertThat(owners.targets(id, false)).first().isEqualTo(URI.create(owner.url()));
		}
	}

	private static RestClient.Builder client() {
		return RestClient.builder().requestFactory(new JdkClientHttpRequestFactory());
	}

}
