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
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.ManagedShard;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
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

	private final AtomicInteger storeCalls = new AtomicInteger();

	private final AtomicInteger failedStoreCalls = new AtomicInteger();

	private volatile boolean storeIsDown;

	private GroupLocks locks = locks(Duration.ofSeconds(30));

	@AutoClose
	private final PushgatewayRingManager manager = new PushgatewayRingManager(this.store, "/sm", "g", this.router,
			new KnownGateways("g", List.of(this.own.node(), this.other.node()), List.of(), Set::of), this.gateways,
			this.locks, true, Duration.ofMillis(100));

	private GroupMover mover = new GroupMover(this.router, this.gateways, this.locks, Duration.ZERO,
			Duration.ofSeconds(30), false);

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
				await().until(() -> secondPost.isDone() || second.getState() == Thread.State.TIMED_WAITING);
			}
			return execution.execute(request, body);
		}).build();
		this.mover = new GroupMover(this.router, new HttpGateways(writes, writes, this.rest), this.locks, Duration.ZERO,
				Duration.ofSeconds(30), false);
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
	void afterAChangeTheListsAreReadOnceEvenIfThisProxyHasMissedTheRingInBetween() throws Exception {
		useMembers(this.own, this.other);
		send("POST", this.job);
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		send("POST", this.job);
		send("POST", this.job);
		send("POST", jobOf(this.other));
		assertThat(this.other.lists).hasValue(2);
		assertThat(this.own.changes).hasSize(1);
	}

	@ParameterizedTest
	@ValueSource(strings = { "PUT", "POST", "DELETE" })
	void aRequestForAGroupAtRestNeedsNoStore(String method) throws Exception {
		this.own.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		send("POST", "another");
		this.storeIsDown = true;
		assertThat(send(method, this.job)).isEqualTo(200);
		assertThat(send(method, "new")).isEqualTo(200);
		assertThat(this.failedStoreCalls).hasValue(0);
	}

	@ParameterizedTest
	@ValueSource(ints = { 1, 3 })
	void aGroupNeedsTheStoreUntilASurveyFindsNoCopyOnAnotherGateway(int pushedAt) throws Exception {
		this.own.groups.put(this.job, 2);
		this.other.groups.put(this.job, pushedAt);
		useMembers(this.own, this.other);
		send("POST", "another");
		this.storeIsDown = true;
		assertThat(send("PUT", this.job)).isEqualTo(503);
		this.storeIsDown = false;
		this.other.groups.clear();
		await().until(() -> send("PUT", this.job) == 200 && !needsLock());
	}

	@Test
	void pushesResumeWithoutTheStoreWhenAllLocksOfFormerRingsHaveExpired() {
		useLocks(Duration.ofMillis(20));
		useMembers(this.own, this.other);
		this.storeIsDown = true;
		await().until(() -> send("PUT", this.job) == 200);
	}

	@Test
	void aPostWithoutALockIsNotLostIfTheRingChangesWhileItIsInFlight() throws Exception {
		this.other.groups.put(this.job, 1);
		useMembers(this.other);
		send("POST", this.job);
		FutureTask<Integer> nextPost = new FutureTask<>(() -> send("POST", this.job));
		Thread next = new Thread(nextPost);
		this.onForward = (node) -> {
			if (node.equals(this.other.node())) {
				useMembers(this.own, this.other);
				assertThat(this.locks.isHeldFromBefore(this.router.topology())).isTrue();
				int calls = this.storeCalls.get();
				next.start();
				await().until(() -> nextPost.isDone() || this.storeCalls.get() > calls + 10);
				assertThat(this.other.changes).isEmpty();
			}
		};
		assertThat(send("POST", this.job)).isEqualTo(200);
		assertThat(nextPost.get()).isEqualTo(200);
		assertThat(this.own.changes).singleElement().asString().startsWith("PUT " + this.job);
	}

	@Test
	void aRequestGetsNoPassForARingThatIsReplacedMeanwhile() {
		assertThat(this.locks.pass(key(), (topology) -> {
			useMembers(this.own);
			return true;
		})).isNull();
		assertThat(this.locks.isHeldFromBefore(this.router.topology())).isFalse();
	}

	@ParameterizedTest
	@ValueSource(strings = { "PUT", "POST" })
	void aPushWaitsWhileAnotherProxyMaySendItsGroupToTheFormerGateway(String method) throws Exception {
		useSettleTime(Duration.ofHours(1));
		useMembers(this.other);
		useMembers(this.own, this.other);
		assertThat(send(method, jobOf(this.other))).isEqualTo(200);
		assertThat(send(method, this.job)).isEqualTo(503);
		assertThat(this.forwarded).containsExactly(this.other.node());
	}

	@Test
	void aPutDoesNotWaitIfItsFormerGatewayIsAway() throws Exception {
		useSettleTime(Duration.ofHours(1));
		useMembers(this.own, this.other);
		use(GatewayRing.of(weights(this.other), Set.of(), Set.of(this.own.node())));
		assertThat(send("PUT", this.job)).isEqualTo(200);
	}

	@Test
	void noGroupIsAtRestOrMovesBeforeTheRingHasSettled() throws Exception {
		useSettleTime(Duration.ofHours(1));
		useMembers(this.own, this.other);
		assertThat(send("POST", this.job)).isEqualTo(200);
		assertThat(needsLock()).isTrue();
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		assertThat(send("POST", this.job)).isEqualTo(503);
		assertThat(this.own.changes).isEmpty();
	}

	@Test
	void aCleanupKeepsTheCopyOnTheGatewayOfItsGroupUntilTheRingHasSettled() throws Exception {
		Duration settleTime = Duration.ofMillis(500);
		this.own.groups.put(this.job, 1);
		this.other.groups.put(this.job, 2);
		useMembers(this.own);
		CleanUp cleanUp = new CleanUp(this.router, this.gateways, this.locks, false, settleTime, () -> true);
		await().until(cleanUp::runIfDue);
		use(GatewayRing.of(weights(this.own), Set.of(this.other.node()), Set.of()));
		await().until(() -> cleanUp.runIfDue() && this.own.groups.isEmpty());
		assertThat(System.nanoTime() - this.router.topology().sinceNanos()).isGreaterThan(settleTime.toNanos());
	}

	@Test
	void aPostIsRefusedWithoutTheListsAndAPutNeedsNone() throws Exception {
		useMembers(this.own, this.other);
		this.other.listStatus = CompletableFuture.completedFuture(500);
		assertThat(send("POST", this.job)).isEqualTo(503);
		this.other.listStatus = new CompletableFuture<>();
		this.mover = new GroupMover(this.router, this.gateways, this.locks, Duration.ZERO, Duration.ofMillis(10),
				false);
		assertThat(send("POST", this.job)).isEqualTo(503);
		assertThat(this.forwarded).isEmpty();
		assertThat(send("PUT", this.job)).isEqualTo(200);
	}

	@Test
	void aPostDoesNotWaitForAGatewayThatHasLeftTheRingOrIsDown() throws Exception {
		this.own.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		this.other.listStatus = new CompletableFuture<>();
		FutureTask<Integer> post = new FutureTask<>(() -> send("POST", this.job));
		new Thread(post).start();
		await().until(() -> this.other.lists.get() == 1);
		use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of("127.0.0.1:1"), Set.of(this.other.node())));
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
		this.mover = new GroupMover(this.router, new HttpGateways(this.rest, this.rest, lists), this.locks,
				Duration.ZERO, Duration.ofSeconds(30), false);
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		assertThat(send("POST", this.job)).isEqualTo(503);
		restarting.clear();
		send("POST", this.job);
		assertThat(this.own.changes).singleElement().asString().startsWith("PUT " + this.job);
	}

	@Test
	void theListsAreReadOnceMoreWhenARetiredGatewayReturns() throws Exception {
		this.other.groups.put(this.job, 1);
		this.own.groups.put("another", 1);
		use(GatewayRing.of(weights(this.own), Set.of(), Set.of(this.other.node())));
		send("POST", "another");
		send("POST", "another");
		use(GatewayRing.of(weights(this.own), Set.of(this.other.node()), Set.of()));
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
		use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of(this.other.node()), Set.of()));
		send("DELETE", "deleted");
		send("PUT", "replaced");
		assertThat(this.other.changes).endsWith("DELETE deleted", "DELETE replaced");
	}

	@Test
	void aPutStaysOnAGatewayThatIsRetiredDuringTheRequest() throws Exception {
		useMembers(this.own, this.other);
		this.onForward = (node) -> use(GatewayRing.of(weights(this.other), Set.of(node), Set.of()));
		assertThat(send("PUT", this.job)).isEqualTo(200);
		assertThat(this.own.changes).isEmpty();
	}

	@Test
	void aDeleteIsRefusedAndKeepsTheLatestCopyWhileAGatewayCannotBeReached() throws Exception {
		use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of(), Set.of(this.other.node())));
		assertThat(send("DELETE", this.job)).isEqualTo(503);
		use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of("127.0.0.1:1"), Set.of()));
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
		assertThat(
				new CleanUp(this.router, this.gateways, this.locks, false, Duration.ofHours(1), () -> true).runIfDue())
			.isFalse();
		assertThat(new CleanUp(this.router, this.gateways, this.locks, false, Duration.ZERO, () -> false).runIfDue())
			.isFalse();
		assertThat(this.other.changes).isEmpty();
		assertThat(new CleanUp(this.router, this.gateways, this.locks, false, Duration.ZERO, () -> true).runIfDue())
			.isTrue();
		assertThat(this.other.groups).isEmpty();
		assertThat(this.own.changes).isEmpty();
	}

	@Test
	void aGatewayThatReturnsKeepsItsLaterCopiesButNotThoseOfPushesThatItExecutedLate() throws Exception {
		int now = Math.toIntExact(Instant.now().getEpochSecond());
		useMembers(this.own, this.other);
		use(GatewayRing.of(weights(this.other), Set.of(), Set.of(this.own.node())));
		use(GatewayRing.of(weights(this.other), Set.of(this.own.node()), Set.of()));
		this.own.groups.putAll(Map.of("before-the-freeze", now - 100, "at-the-thaw", now + 200));
		this.other.groups.putAll(Map.of("before-the-freeze", now - 200, "at-the-thaw", now + 100));
		new CleanUp(this.router, this.gateways, this.locks, false, Duration.ZERO, () -> true).runIfDue();
		assertThat(this.own.groups).containsOnlyKeys("before-the-freeze");
	}

	@Test
	void aCleanupStopsWhenTheRingChanges() throws Exception {
		this.own.groups.putAll(Map.of("first", 2, "second", 2));
		this.other.groups.putAll(Map.of("first", 1, "second", 1));
		use(GatewayRing.of(Map.of(this.own.node(), 100), Set.of(this.other.node()), Set.of()));
		CleanUp cleanUp = new CleanUp(this.router, this.gateways, this.locks, false, Duration.ZERO, () -> {
			useMembers(this.other);
			return true;
		});
		assertThat(cleanUp.runIfDue()).isFalse();
		assertThat(this.other.groups).hasSize(1);
	}

	@Test
	void aPostIsRejectedWhileItsMetricsMayBeOnAGatewayThatIsAwayUntilAPutReplacesThem() throws Exception {
		this.other.groups.put(this.job, 1);
		this.own.groups.put(this.job, 2);
		useMembers(this.own, this.other);
		send("POST", "another");
		this.forwarded.clear();
		use(GatewayRing.of(weights(this.other), Set.of(), Set.of(this.own.node())));
		assertThat(send("POST", this.job)).isEqualTo(503);
		assertThat(this.forwarded).isEmpty();
		assertThat(send("POST", jobOf(this.other))).isEqualTo(200);
		this.other.groups.put(this.job, Integer.MAX_VALUE);
		assertThat(send("POST", this.job)).isEqualTo(200);
	}

	@Test
	void aPostIsRejectedIfItsGroupHadNotLeftTheGatewayThatIsAway() throws Exception {
		this.other.groups.put(this.job, 1);
		useMembers(this.own, this.other);
		send("POST", "another");
		use(GatewayRing.of(weights(this.own), Set.of(), Set.of(this.other.node())));
		assertThat(send("POST", this.job)).isEqualTo(503);
	}

	@Test
	void aPostStartsItsGroupEmptyIfTheNextGatewayIsToBeTried() throws Exception {
		this.mover = new GroupMover(this.router, this.gateways, this.locks, Duration.ZERO, Duration.ofSeconds(30),
				true);
		use(GatewayRing.of(weights(this.other), Set.of(), Set.of(this.own.node())));
		assertThat(send("POST", this.job)).isEqualTo(200);
	}

	@ParameterizedTest
	@ValueSource(strings = { "PUT", "POST", "DELETE" })
	void aRequestIsRejectedWhileAnotherProxyChangesItsGroup(String method) throws Exception {
		useMembers(this.own, this.other);
		GroupLocks.Lock held = this.locks.lock(key());
		useLocks(Duration.ofMillis(100));
		assertThat(send(method, this.job)).isEqualTo(503);
		assertThat(this.forwarded).isEmpty();
		held.close();
		useLocks(Duration.ofSeconds(30));
		assertThat(send(method, this.job)).isEqualTo(200);
	}

	@Test
	void theLockOfAProxyThatHasCrashedExpires() throws Exception {
		useMembers(this.own, this.other);
		GroupLocks.Lock abandoned = locks(Duration.ofMillis(20)).lock(key());
		assertThat(send("PUT", this.job)).isEqualTo(200);
		assertThat(abandoned.allowsWrite()).isFalse();
	}

	@Test
	void aProxyThatHasNotLearnedOfAChangeForwardsNothing() throws Exception {
		useMembers(this.other);
		store(GatewayRing.of(weights(this.own, this.other), Set.of(), Set.of()));
		useLocks(Duration.ofMillis(100));
		assertThat(send("PUT", this.job)).isEqualTo(503);
		assertThat(this.forwarded).isEmpty();
	}

	@Test
	void aSlowPushWithTheFormerRingIsAwaitedByTheCleanupAndFoundByTheNextPost() throws Exception {
		use(GatewayRing.of(weights(this.own), Set.of(this.other.node()), Set.of()));
		GroupLocks.Lock slow = this.locks.lock(key());
		use(GatewayRing.of(weights(this.own), Set.of(this.other.node()), Set.of()));
		assertThat(new CleanUp(this.router, this.gateways, this.locks, false, Duration.ZERO, () -> true).runIfDue())
			.isFalse();
		send("POST", "another");
		this.other.groups.put(this.job, 1);
		slow.close();
		send("POST", this.job);
		assertThat(this.own.changes).singleElement().asString().startsWith("PUT " + this.job);
	}

	@Test
	void anOlderCopyOnTheGatewayOfItsGroupIsDeletedUnlessAPushHasRenewedIt() throws Exception {
		this.own.groups.putAll(Map.of("older", 1, "renewed", 1));
		this.other.groups.putAll(Map.of("older", 2, "renewed", 2));
		use(GatewayRing.of(weights(this.own), Set.of(this.other.node()), Set.of()));
		this.own.onList = () -> this.own.groups.put("renewed", 3);
		new CleanUp(this.router, this.gateways, this.locks, false, Duration.ZERO, () -> true).runIfDue();
		assertThat(this.own.groups).containsOnlyKeys("renewed");
		assertThat(this.other.groups).containsKey("older");
	}

	@Test
	void aRestartedProxyLearnsOfARetiredGatewayFromTheOthers() throws Exception {
		try (FakeGateway retired = new FakeGateway()) {
			retired.groups.put(this.job, 1);
			this.own.listedAsTheyAre
				.add(Map.of("labels", Map.of("job", RingNote.JOB, "instance", this.own.node()), "sm_pushgateway_known",
						Map.of("metrics", List.of(Map.of("labels", Map.of("gateway", retired.node()), "value", "1")))));
			useMembers(this.own, this.other);
			assertThat(send("POST", this.job)).isEqualTo(503);
			lead();
			await().until(() -> this.router.ring().inactive().contains(retired.node())
					&& this.other.note.contains(retired.node()));
			assertThat(send("POST", this.job)).isEqualTo(200);
			assertThat(retired.groups).isEmpty();
			assertThat(send("PUT", RingNote.JOB)).isEqualTo(400);
		}
	}

	@Test
	void aMoveKeepsTheClassicBucketsThatOnlyTheScrapeShows() throws Exception {
		Map<String, ?> histogram = Map.of("labels", Map.of("job", "j", "instance", "", "z", "1"), "count", "2", "sum",
				"3", "buckets", List.of(List.of(0, "1", "2", "2")));
		this.other.listedAsTheyAre
			.add(Map.of("labels", Map.of("job", "j"), "h", Map.of("type", "HISTOGRAM", "metrics", List.of(histogram))));
		String buckets = """
				h_bucket{instance="",job="j",z="1",le="1.5"} 1
				h_bucket{instance="",job="j",z="1",le="+Inf"} 2
				""";
		this.other.scraped = buckets + buckets.replace("job=\"j", "job=\"another");
		use(GatewayRing.of(weights(this.own), Set.of(this.other.node()), Set.of()));
		assertThat(send("POST", "j")).isEqualTo(200);
		assertThat(this.own.changes).singleElement()
			.asString()
			.startsWith("PUT j # TYPE h histogram\n" + buckets + "h_sum");
	}

	@Test
	void aLabelThatIsNotUtf8ReachesNoGateway() throws Exception {
		useMembers(this.own, this.other);
		assertThat(send("PUT", "j/a@base64/_w")).isEqualTo(400);
		assertThat(this.forwarded).isEmpty();
	}

	private GroupKey key() {
		return GroupKey.parse("/metrics/job/" + this.job);
	}

	private GroupLocks locks(Duration timeout) {
		ProxyFactory connection = new ProxyFactory(this.store);
		connection.addAdvice((MethodInterceptor) (call) -> {
			this.storeCalls.incrementAndGet();
			if (this.storeIsDown) {
				this.failedStoreCalls.incrementAndGet();
				return CompletableFuture.failedFuture(new CoordinationException("the store is down"));
			}
			return call.proceed();
		});
		return new GroupLocks((CoordinationStore) connection.getProxy(), "/sm", "g", this.router, timeout);
	}

	private void useLocks(Duration timeout) {
		this.locks = locks(timeout);
		useSettleTime(Duration.ZERO);
	}

	private void useSettleTime(Duration settleTime) {
		this.mover = new GroupMover(this.router, this.gateways, this.locks, settleTime, Duration.ofSeconds(30), false);
	}

	private boolean needsLock() throws InterruptedException {
		try (GroupLocks.Lock lock = this.mover.admit(key())) {
			return lock.exclusive();
		}
	}

	private long store(GatewayRing ring) {
		return this.store.commit(Transaction.builder().put(RingStore.key("/sm", "g"), ring.encode()).build())
			.toCompletableFuture()
			.join()
			.revision();
	}

	private void use(GatewayRing ring) {
		this.router.use(ring, store(ring));
	}

	private void lead() {
		ManagedShard shard = mock();
		given(shard.isValid()).willReturn(true);
		this.manager.start(Duration.ofMillis(20));
		this.manager.lead(shard);
		await().atMost(Duration.ofSeconds(30)).until(() -> this.router.ring().members().size() == 2);
	}

	private void useMembers(FakeGateway... members) {
		use(GatewayRing.of(weights(members), Set.of(), Set.of()));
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
