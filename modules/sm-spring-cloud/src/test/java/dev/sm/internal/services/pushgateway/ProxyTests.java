package dev.sm.internal.services.pushgateway;

import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.ManagedShard;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.cloud.gateway.server.mvc.handler.ProxyExchange;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClient;
import org.springframework.web.servlet.function.ServerRequest;
import org.springframework.web.servlet.function.ServerResponse;
import org.springframework.web.util.ServletRequestPathUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * What the proxy does to the other copies of a group. The job belongs on the gateway
 * {@code own} whenever that is a member.
 */
@Timeout(60)
class ProxyTests {

	private static final Function<Map<String, Integer>, Continuum> WEIGHTED = (weights) -> Continuum
		.of(new ContinuumSpec("weighted", weights, null, null));

	@AutoClose
	private final FakeGateway own = new FakeGateway();

	@AutoClose
	private final FakeGateway other = new FakeGateway();

	private final String job = jobOf(this.own);

	private final PushgatewayRouter router = new PushgatewayRouter(WEIGHTED);

	private final RestClient rest = RestClient.builder().requestFactory(new JdkClientHttpRequestFactory()).build();

	private final HttpGateways gateways = new HttpGateways(this.rest, this.rest, this.rest);

	@AutoClose
	private final LocalCoordinationStore store = LocalCoordinationStore.shared("proxy-" + this.own.node());

	@AutoClose
	private final PushgatewayRingManager manager = new PushgatewayRingManager(this.store, "/sm", "g", this.router,
			new KnownGateways("g", List.of(this.own.node(), this.other.node()), List.of(), Set::of), this.gateways,
			Duration.ofMillis(100));

	private GroupMover mover = new GroupMover(this.router, this.gateways, Duration.ZERO, Duration.ofSeconds(30));

	/** The gateways that the requests themselves were forwarded to. */
	private final List<String> forwarded = new CopyOnWriteArrayList<>();

	/** Runs with the gateway that a request is being forwarded to. */
	private Consumer<String> onForward = (node) -> {
	};

	@Test
	void aPostTakesTheEarlierMetricsAlong() throws Exception {
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		assertThat(send("POST", this.job)).isEqualTo(200);
		assertThat(this.own.changes).containsExactly("PUT " + this.job + " # TYPE m gauge\nm{shop=\"Köln\"} 7");
		assertThat(this.other.groups).isEmpty();
		assertThat(this.forwarded).containsExactly(this.own.node());
	}

	@Test
	void twoPostsMoveTheirGroupOnceSoThatNeitherOverwritesTheOther() throws Exception {
		FutureTask<Integer> secondPost = new FutureTask<>(() -> send("POST", this.job));
		Thread second = new Thread(secondPost);
		RestClient writes = this.rest.mutate().requestInterceptor((request, body, execution) -> {
			if (second.getState() == Thread.State.NEW) {
				second.start();
				await().until(() -> secondPost.isDone() || second.getState() == Thread.State.WAITING);
			}
			return execution.execute(request, body);
		}).build();
		this.mover = new GroupMover(this.router, new HttpGateways(writes, writes, this.rest), Duration.ZERO,
				Duration.ofSeconds(30));
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		assertThat(send("POST", this.job)).isEqualTo(200);
		assertThat(secondPost.get()).isEqualTo(200);
		assertThat(this.own.changes).singleElement().asString().startsWith("PUT " + this.job);
	}

	@Test
	void aPostFollowsItsMetricsIfTheRingChangesDuringTheMove() throws Exception {
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		this.own.onChange = () -> useMembers(this.other);
		send("POST", this.job);
		assertThat(this.forwarded).containsExactly(this.own.node());
	}

	@Test
	void aPostTakesNothingAlongThatAPutThroughAnotherProxyHasReplaced() throws Exception {
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		send("POST", "another");
		this.own.groups.put(this.job, 2);
		assertThat(send("POST", this.job)).isEqualTo(200);
		assertThat(this.own.changes).isEmpty();
	}

	@Test
	void afterAChangeOnlyPostsOfGroupsThatHaveMovedWaitForTheLists() throws Exception {
		useMembers(this.other);
		send("POST", this.job);
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		send("POST", jobOf(this.other));
		assertThat(this.other.lists).hasValue(1);
		send("POST", this.job);
		send("POST", this.job);
		assertThat(this.other.lists).hasValue(2);
		assertThat(this.own.changes).hasSize(1);
	}

	@Test
	void aGroupThatAProxyWithTheFormerRingHasPushedIsFound() throws Exception {
		this.mover = new GroupMover(this.router, this.gateways, Duration.ofHours(1), Duration.ofSeconds(30));
		useMembers(this.other);
		useMembers(this.own, this.other);
		send("POST", "another");
		this.other.groups.put(this.job, 1);
		send("POST", this.job);
		assertThat(this.own.changes).hasSize(1);
	}

	@Test
	void aPostIsRefusedWithoutTheListsAndAPutNeedsNone() throws Exception {
		useMembers(this.own, this.other);
		this.other.listStatus = CompletableFuture.completedFuture(500);
		assertThat(send("POST", this.job)).isEqualTo(503);
		this.other.listStatus = new CompletableFuture<>();
		this.mover = new GroupMover(this.router, this.gateways, Duration.ZERO, Duration.ofMillis(10));
		assertThat(send("POST", this.job)).isEqualTo(503);
		assertThat(this.forwarded).isEmpty();
		assertThat(send("PUT", this.job)).isEqualTo(200);
	}

	@Test
	void aPostDoesNotWaitForAGatewayThatHasLeftTheRingOrIsDown() throws Exception {
		useMembers(this.own, this.other);
		this.other.listStatus = new CompletableFuture<>();
		FutureTask<Integer> post = new FutureTask<>(() -> send("POST", this.job));
		new Thread(post).start();
		await().until(() -> this.other.lists.get() == 1);
		this.router.use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of("127.0.0.1:1"), Set.of(this.other.node())),
				2);
		assertThat(post.get()).isEqualTo(200);
	}

	@Test
	void aPostFindsItsEarlierMetricsOnAGatewayThatWasRestartingDuringTheLastLists() throws Exception {
		Set<String> restarting = new CopyOnWriteArraySet<>(Set.of(this.other.node()));
		RestClient lists = this.rest.mutate().requestInterceptor((request, body, execution) -> {
			if (restarting.contains(request.getURI().getAuthority())) {
				throw new ConnectException();
			}
			return execution.execute(request, body);
		}).build();
		this.mover = new GroupMover(this.router, new HttpGateways(this.rest, this.rest, lists), Duration.ZERO,
				Duration.ofSeconds(30));
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		assertThat(send("POST", "another")).isEqualTo(200);
		restarting.clear();
		send("POST", this.job);
		assertThat(this.own.changes).singleElement().asString().startsWith("PUT " + this.job);
	}

	@Test
	void theListsAreReadOnceMoreWhenARetiredGatewayReturns() throws Exception {
		this.other.groups.put(this.job, 1);
		this.router.use(GatewayRing.of(weights(this.own), Set.of(), Set.of(this.other.node())), 1);
		send("POST", "another");
		send("POST", "another");
		this.router.use(GatewayRing.of(weights(this.own), Set.of(this.other.node()), Set.of()), 2);
		send("POST", this.job);
		send("POST", "another");
		assertThat(this.own.changes).singleElement().asString().startsWith("PUT " + this.job);
		assertThat(this.own.lists).hasValue(2);
	}

	@Test
	void aDeleteReachesAllGatewaysAndAPutThoseThatMayJoin() throws Exception {
		useMembers(this.own, this.other);
		assertThat(send("DELETE", this.job)).isEqualTo(200);
		send("PUT", this.job);
		assertThat(this.other.changes).containsExactly("DELETE " + this.job);
		this.router.use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of(this.other.node()), Set.of()), 2);
		send("DELETE", "deleted");
		send("PUT", "replaced");
		assertThat(this.other.changes).endsWith("DELETE deleted", "DELETE replaced");
	}

	@Test
	void aPutStaysOnAGatewayThatIsRetiredDuringTheRequest() throws Exception {
		useMembers(this.own, this.other);
		this.onForward = (node) -> this.router.use(GatewayRing.of(weights(this.other), Set.of(node), Set.of()), 2);
		assertThat(send("PUT", this.job)).isEqualTo(200);
		assertThat(this.own.changes).isEmpty();
	}

	@Test
	void aDeleteIsRefusedAndKeepsTheLatestCopyWhileAGatewayCannotBeReached() throws Exception {
		this.router.use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of(), Set.of(this.other.node())), 1);
		assertThat(send("DELETE", this.job)).isEqualTo(503);
		this.router.use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of("127.0.0.1:1"), Set.of()), 2);
		assertThat(send("DELETE", this.job)).isEqualTo(503);
		assertThat(this.forwarded).isEmpty();
		assertThat(this.own.changes).isEmpty();
	}

	@Test
	void aGatewayThatAPushHasBypassedLosesItsOlderCopy() throws Exception {
		lead();
		this.own.groups.put(this.job, 1);
		this.other.groups.put(this.job, 2);
		this.onForward = (node) -> {
			if (node.equals(this.own.node())) {
				throw new ResourceAccessException("refused", new ConnectException());
			}
		};
		assertThat(send("PUT", this.job)).isEqualTo(200);
		await().until(() -> this.own.groups.isEmpty() && this.router.ring().members().size() == 2);
		assertThat(this.other.changes).isEmpty();
	}

	@Test
	void aCleanupThatHangsKeepsNoLiveGatewayOutOfAnEmptyRingAndNoDeadOneIn() {
		this.own.listStatus = new CompletableFuture<>();
		lead();
		this.other.close();
		await().until(() -> this.router.ring().away().contains(this.other.node()));
	}

	@Test
	void aCleanupDeletesNothingBeforeAllProxiesKnowTheRingOrAfterItsLeadership() throws Exception {
		this.own.groups.put(this.job, 2);
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		assertThat(new CleanUp(this.router, this.gateways, Duration.ofHours(1), () -> true).runIfDue()).isFalse();
		assertThat(new CleanUp(this.router, this.gateways, Duration.ZERO, () -> false).runIfDue()).isFalse();
		assertThat(this.other.changes).isEmpty();
		assertThat(new CleanUp(this.router, this.gateways, Duration.ZERO, () -> true).runIfDue()).isTrue();
		assertThat(this.other.groups).isEmpty();
		assertThat(this.own.changes).isEmpty();
	}

	@Test
	void aGatewayThatReturnsKeepsItsLaterCopiesButNotThoseOfPushesThatItExecutedLate() throws Exception {
		int now = Math.toIntExact(Instant.now().getEpochSecond());
		useMembers(this.own, this.other);
		this.router.use(GatewayRing.of(weights(this.other), Set.of(), Set.of(this.own.node())), 2);
		this.router.use(GatewayRing.of(weights(this.other), Set.of(this.own.node()), Set.of()), 3);
		this.own.groups.putAll(Map.of("before-the-freeze", now - 100, "at-the-thaw", now + 200));
		this.other.groups.putAll(Map.of("before-the-freeze", now - 200, "at-the-thaw", now + 100));
		new CleanUp(this.router, this.gateways, Duration.ZERO, () -> true).runIfDue();
		assertThat(this.own.groups).containsOnlyKeys("before-the-freeze");
	}

	@Test
	void aCleanupStopsWhenTheRingChanges() throws Exception {
		this.own.groups.putAll(Map.of("first", 2, "second", 2));
		this.other.groups.putAll(Map.of("first", 1, "second", 1));
		this.router.use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of(this.other.node()), Set.of()), 1);
		CleanUp cleanUp = new CleanUp(this.router, this.gateways, Duration.ZERO, () -> {
			useMembers(this.other);
			return true;
		});
		assertThat(cleanUp.runIfDue()).isFalse();
		assertThat(this.other.groups).hasSize(1);
	}

	private void lead() {
		ManagedShard shard = mock();
		given(shard.isValid()).willReturn(true);
		this.manager.start(Duration.ofMillis(20));
		this.manager.lead(shard);
		await().atMost(Duration.ofSeconds(30)).until(() -> this.router.ring().members().size() == 2);
	}

	private void useMembers(FakeGateway... members) {
		this.router.use(GatewayRing.of(weights(members), Set.of(), Set.of()), 1);
	}

	private static Map<String, Integer> weights(FakeGateway... members) {
		return Stream.of(members).collect(Collectors.toMap(FakeGateway::node, (member) -> 100));
	}

	private String jobOf(FakeGateway gateway) {
		Continuum both = WEIGHTED.apply(weights(this.own, this.other));
		return IntStream.range(0, 1000)
			.mapToObj((number) -> "j" + number)
			.filter((name) -> both.nodeFor("/metrics/job/" + name).equals(gateway.node()))
			.findFirst()
			.orElseThrow();
	}

	private int send(String method, String job) throws InterruptedException {
		ProxyExchange exchange = (request) -> {
			String node = request.getUri().getAuthority();
			this.onForward.accept(node);
			this.forwarded.add(node);
			return ServerResponse.ok().build();
		};
		MockHttpServletRequest request = new MockHttpServletRequest(method, "/metrics/job/" + job);
		ServletRequestPathUtils.parseAndCache(request);
		return new PushgatewayHandler(this.router, this.manager, this.gateways, this.mover, exchange, false, true)
			.handle(ServerRequest.create(request, List.of()))
			.statusCode()
			.value();
	}

}
