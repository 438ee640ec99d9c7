package dev.sm.autoconfigure.container;

import java.time.Duration;
import java.util.List;
import java.util.Set;

import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.handler.ShardScheduled;
import dev.sm.job.Jobs;
import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.routing.web.ShardKey;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardSpec;
import dev.sm.state.KeyedStates;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.webflux.test.autoconfigure.WebFluxTest;
import org.springframework.boot.webmvc.test.autoconfigure.WebMvcTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.web.reactive.server.WebTestClient;
import org.springframework.test.web.servlet.assertj.MockMvcTester;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.BDDMockito.given;

/** Web slices of an application whose settings name servers that do not exist. */
@ContextConfiguration(classes = WebSliceTests.Carts.class)
@TestPropertySource(properties = { "sm.coordination.type=jdbc", "sm.shards.count=4", "sm.shards.state-store=database",
		"sm.participant.address=${POD_ADDRESS}", "sm.cache.spring.enabled=true", "sm.console.enabled=true",
		"sm.cache.pools.carts.nodes.one.url=${CARTS_URL}" })
@DirtiesContext
class WebSliceTests {

	@Nested
	@WebMvcTest
	class Servlet {

		@Test
		void controllerWorks(@Autowired MockMvcTester mvc) {
			assertThat(mvc.get().uri("/carts/ada")).hasBodyTextEqualTo("true true 4 1 1");
			assertThat(mvc.get().uri("/devices/boiler")).hasBodyTextEqualTo("devices boiler");
		}

		// https://github.com/lukas-krecan/ShedLock/issues/2272
		@Test
		void servicesOutsideTheSliceExist(@Autowired ShardManager manager, @Autowired ShardRouter router) {
			assertThat(router.forService("rooms").ownerOf("hall")).isEmpty();
			manager.forService("doors").refresh();
			manager.forService("doors").add(ShardSpec.of("front"));
			await().until(() -> router.forService("doors").isOwner("front"));
		}

		@Test
		@Tag("full")
		void shardWithoutOwnerIsNoEmptySuccess(@Autowired MockMvcTester mvc, @Autowired ShardManager manager) {
			manager.forService("devices").add(ShardSpec.builder("far").tags(Set.of("absent")).build());
			assertThat(mvc.get().uri("/devices/far")).hasStatus(503).bodyText().contains("does not hold shard far");
		}

	}

	@Nested
	@WebMvcTest
	@MockitoBean(types = { ShardRouter.class, ShardManager.class, ShardedTemplate.class, Devices.class })
	class Mocked {

		@Test
		void onlyTheControllerSeesMocks(@Autowired MockMvcTester mvc, @Autowired ShardedTemplate cache,
				@Autowired Jobs jobs) {
			given(cache.increment("ada", 1)).willReturn(7L);
			assertThat(mvc.get().uri("/carts/ada")).hasBodyTextEqualTo("true false 0 1 7");
			assertThat(mvc.get().uri("/devices/any")).hasBodyTextEqualTo("devices any");
			assertThat(jobs.status()).isEmpty();
		}

	}

	@Nested
	@WebFluxTest
	@Import(Devices.class)
	class Reactive {

		@Test
		void controllerWorksWithTheShardsOfItsHandler(@Autowired ApplicationContext context) {
			WebTestClient client = WebTestClient.bindToApplicationContext(context)
				.configureClient()
				.responseTimeout(Duration.ofMinutes(1))
				.build();
			client.get().uri("/carts/ada").exchange().expectBody(String.class).isEqualTo("true true 4 1 1");
			client.get().uri("/devices/boiler").exchange().expectBody(String.class).isEqualTo("devices boiler");
			client.get().uri("/devices/other").exchange().expectStatus().isNotFound();
		}

	}

	@RestController
	record Carts(ShardRouter router, ShardManager manager, KeyedStates states,
			@Qualifier("carts") ShardedTemplate cache) {

		@GetMapping("/carts/{id}")
		String cart(@ShardKey @PathVariable String id, Shard shard) {
			return shard.held() + " " + this.router.isOwner(id) + " " + this.manager.held().size() + " "
					+ this.states.durable("carts", Integer.class).update(id, (none) -> 1) + " "
					+ this.cache.increment(id, 1);
		}

		@GetMapping("/devices/{id}")
		String device(@ShardKey(service = "devices") @PathVariable String id, Shard shard) {
			return shard.service() + " " + shard.id();
		}

	}

	@ShardHandler("devices")
	static class Devices {

		@ShardIds
		List<String> ids() {
			return List.of("boiler");
		}

		@ShardScheduled(fixedDelay = 10)
		void poll(Shard shard) {
		}

	}

}
