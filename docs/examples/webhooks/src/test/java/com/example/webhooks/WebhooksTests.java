package com.example.webhooks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import dev.sm.testkit.VirtualClock;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.BDDMockito.willAnswer;
import static org.mockito.Mockito.verify;

@SmTest(value = { Purchases.class, Webhooks.class, Dispatcher.class }, participants = 3)
@SpringBootTest(properties = "webhooks.password=test")
class WebhooksTests {

	private static final Answer ACCEPTED = new Answer(204, null);

	private static final Answer BROKEN = new Answer(500, null);

	@MockitoBean
	Sender sender;

	/** The application's tables keep their rows, so each test has its own tenant. */
	private final String tenant = UUID.randomUUID().toString();

	private final List<Instant> requests = new ArrayList<>();

	private final List<String> accepted = new ArrayList<>();

	private Answer answer;

	private SimulatedCluster cluster;

	private Endpoint endpoint;

	@BeforeEach
	void placeThreePurchases(SimulatedCluster cluster, VirtualClock clock) throws Exception {
		this.cluster = cluster;
		given(this.sender.post(any(), any())).willAnswer((call) -> {
			this.requests.add(clock.instant());
			if (this.answer.isAccepted()) {
				String body = call.<Event>getArgument(1).body();
				this.accepted.add(JsonMapper.shared().readTree(body).at("/data/reference").asString());
			}
			return this.answer;
		});
		this.endpoint = webhooks().add(this.tenant, "https://example.com", "purchase.placed");
		for (String reference : List.of("a", "b", "c")) {
			cluster.ownerOfKey(this.tenant).bean(Purchases.class).place(this.tenant, reference, 1);
		}
	}

	@Test
	void sendsFiveEventsASecondInTheirOrder() {
		this.answer = ACCEPTED;
		this.cluster.advance(Duration.ofSeconds(1));
		assertThat(this.accepted).containsExactly("a", "b", "c");
		assertThat(millisBefore(1)).isBetween(200L, 250L);
		assertThat(millisBefore(2)).isBetween(200L, 250L);
	}

	@Test
	void honorsRetryAfterThroughACrashAndAResume() {
		this.answer = new Answer(429, Duration.ofMinutes(10));
		this.cluster.advance(Duration.ofSeconds(1));
		this.answer = ACCEPTED;

		this.cluster.ownerOfKey(this.endpoint.id.toString()).kill();
		this.cluster.advance(Duration.ofMinutes(5));
		webhooks().resume(this.tenant, this.endpoint.id, false);
		this.cluster.advance(Duration.ofMinutes(4));
		assertThat(this.requests).hasSize(1);
		assertThat(status().waiting()).isEqualTo(3);
		assertThat(status().nextAttempt()).isEqualTo(this.requests.get(0).plus(Duration.ofMinutes(10)));

		this.cluster.advance(Duration.ofMinutes(2));
		assertThat(this.accepted).containsExactly("a", "b", "c");
	}

	@Test
	void backsOffAndPauses() {
		failUntilPaused();
		assertThat(this.requests).hasSize(5);
		for (int retry = 1; retry < 5; retry++) {
			long backoff = 1000L << (retry - 1);
			assertThat(millisBefore(retry)).isBetween(backoff, backoff + 50);
		}
		assertThat(status().setAside()).isEqualTo(1);
		assertThat(status().waiting()).isEqualTo(2);
		assertThat(status().lastError()).endsWith("Status 500");
	}

	@Test
	void replaysTheEventThatWasSetAside() {
		failUntilPaused();
		resume(true, ACCEPTED);
		assertThat(this.accepted).containsExactly("a", "b", "c");
	}

	@Test
	void skipsTheEventThatWasSetAside() {
		failUntilPaused();
		resume(false, ACCEPTED);
		assertThat(this.accepted).containsExactly("b", "c");
	}

	@Test
	void pausesAgainIfTheReplayFails() {
		failUntilPaused();
		resume(true, BROKEN);
		assertThat(this.requests).hasSize(6);
		assertThat(status().paused()).isTrue();
	}

	@Test
	void dropsTheEventsOfAnEndpointThatIsRemovedDuringARequest() throws Exception {
		Webhooks webhooks = webhooks();
		willAnswer((call) -> {
			webhooks.remove(this.tenant, this.endpoint.id);
			return new Answer(429, Duration.ofHours(1));
		}).given(this.sender).post(any(), any());
		this.cluster.advance(Duration.ofSeconds(2));
		verify(this.sender).post(any(), any());
		Dispatcher dispatcher = this.cluster.ownerOfKey(this.tenant).bean(Dispatcher.class);
		assertThat(dispatcher.status(this.endpoint).waiting()).isZero();
	}

	private void failUntilPaused() {
		this.cluster.allowFailures();
		this.answer = BROKEN;
		this.cluster.advance(Duration.ofMinutes(5));
		assertThat(status().paused()).isTrue();
	}

	private void resume(boolean replay, Answer answer) {
		this.answer = answer;
		webhooks().resume(this.tenant, this.endpoint.id, replay);
		this.cluster.advance(Duration.ofSeconds(2));
	}

	private long millisBefore(int request) {
		return Duration.between(this.requests.get(request - 1), this.requests.get(request)).toMillis();
	}

	private EndpointStatus status() {
		return webhooks().status(this.tenant).get(0);
	}

	/** Any instance that runs will do. */
	private Webhooks webhooks() {
		return this.cluster.ownerOfKey(this.tenant).bean(Webhooks.class);
	}

}
