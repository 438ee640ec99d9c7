package dev.sm.internal.routing.forward;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

import dev.sm.manager.ShardManager;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.ShardSpec;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.availability.ReadinessState;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Two real instances; every request goes to the wrong one.
 */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ForwardingTests {

	private static final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

	private RoutedApplication first;

	private RoutedApplication second;

	/** Overridden by other kinds of web server. */
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.start(prefix, id, properties);
	}

	@BeforeAll
	void start() {
		String[] properties = { "sm.routing.forward.owner-wait=5s", "sm.routing.forward.drain-timeout=15s",
				"sm.routing.forward.expose-owner=true", "sm.routing.forward.routes.configured.path=/configured/{shard}",
				"sm.routing.forward.routes.configured.key=path:shard",
				"sm.routing.forward.routes.configured.shard-id=true" };
		this.first = start("/forwarding", "p1", properties);
		this.second = start("/forwarding", "p2", properties);
	}

	/** After a test has moved a shard, another one moves the other way. */
	@BeforeEach
	void awaitSpread() {
		RoutedApplication.awaitSpread(this.first, this.second);
	}

	@AfterAll
	void stop() {
		this.second.close();
		this.first.close();
	}

	@Test
	void theOwnerAnswersWhereverTheKeyIs() throws Exception {
		for (int number = 0; number < 20; number++) {
			String key = "key-" + number;
			String owner = ownerFor(key);
			for (RoutedApplication instance : List.of(this.first, this.second)) {
				assertThat(get(instance, "/path/" + key).body()).contains("\"at\":\"" + owner + "\"")
					.contains("\"key\":\"" + key + "\"");
				assertThat(get(instance, "/param?other=1&key=" + key).body()).isEqualTo(owner);
				assertThat(send(request(instance, "/header").header("X-Key", key)).body()).isEqualTo(owner);
				assertThat(get(instance, "/expression/key/" + number).body()).isEqualTo(owner);
			}
		}
	}

	@Test
	void anInstanceThatIsAboutToStopAsksForTheEndOfItsConnections() throws Exception {
		RoutedApplication leaving = wrong("3");
		assertThat(get(leaving, "/shard/3").headers().firstValue("Connection")).isEmpty();
		leaving.say(ReadinessState.REFUSING_TRAFFIC);
		try {
			HttpResponse<String> response = get(leaving, "/shard/3");
			assertThat(response.headers().firstValue("Connection")).contains("close");
			assertThat(response.body()).isEqualTo(owner("3"));
			assertThat(get(leaving, "/path/" + keyNotOf(owner("3"))).headers().firstValue("Connection"))
				.contains("close");
		}
		finally {
			leaving.say(ReadinessState.ACCEPTING_TRAFFIC);
		}
	}

	@Test
	void configuredPathsNeedNoAnnotation() throws Exception {
		assertThat(get(wrong("3"), "/configured/3").body()).isEqualTo(owner("3"));
	}

	@Test
	void bodiesStreamBothWays() throws Exception {
		byte[] body = new byte[5_000_000];
		new Random(1).nextBytes(body);
		String expected = body.length + " "
				+ HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(body));
		for (HttpRequest.BodyPublisher publisher : List.of(BodyPublishers.ofByteArray(body),
				BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body)))) {
			HttpResponse<String> response = send(request(wrong("1"), "/body/1").POST(publisher));
			assertThat(response.body()).isEqualTo(expected);
		}
	}

	@Test
	void statusAndHeadersAreThoseOfTheOwner() throws Exception {
		HttpResponse<String> response = send(request(wrong("2"), "/body/2?a=%20b").POST(BodyPublishers.ofString("x")));
		assertThat(response.statusCode()).isEqualTo(201);
		assertThat(response.headers().firstValue("X-At")).contains(owner("2"));
		assertThat(response.headers().allValues("X-Many")).containsExactly("one", "two");
		assertThat(response.headers().firstValue("Location")).contains("/body/2?done");
		assertThat(response.headers().allValues("Content-Length")).hasSize(1);
		assertThat(get(wrong("2"), "/path/x/y").statusCode()).isEqualTo(404);
	}

	@Test
	void theOwnerSeesWhatTheFirstInstanceSaw() throws Exception {
		String key = keyNotOf("p1");
		String body = raw(this.first,
				"GET /path/" + key + " HTTP/1.1\r\nHost: shop.example\r\nAuthorization: Bearer t\r\n"
						+ "X-Gone: yes\r\nConnection: close, X-Gone\r\n\r\n");
		assertThat(body).contains("\"at\":\"p2\"")
			.contains("\"authorization\":\"Bearer t\"")
			.contains("\"gone\":\"yes\"")
			.contains("\"host\":\"shop.example\"")
			.contains("\"hop\":\"yes\"");
	}

	@Test
	void aForwardingHeaderFromAClientIsRefusedOnEveryRoute() throws Exception {
		for (String mark : List.of("99.9223372036854775807.AAAA", "1.1", "x", ".".repeat(500))) {
			for (String path : List.of("/shard/1", "/unknown")) {
				HttpResponse<String> response = send(request(wrong("1"), path).header("Sm-Hop", mark));
				assertThat(response.statusCode()).isEqualTo(403);
				assertThat(response.body()).contains("Sm-Hop was refused");
			}
		}
	}

	@Test
	void aClientThatAsksLearnsTheOwner() throws Exception {
		HttpResponse<String> asked = send(request(wrong("1"), "/shard/1").header("Sm-Client", "1"));
		assertThat(asked.headers().firstValue("Sm-Owner")).contains(instance(owner("1")).url());
		assertThat(asked.headers().firstValue("Sm-Shards")).contains("8");
		assertThat(get(wrong("1"), "/shard/1").headers().firstValue("Sm-Owner")).isEmpty();
	}

	@Test
	void aRequestWithoutItsKeyIsAnsweredByTheMethod() throws Exception {
		assertThat(get(this.first, "/header").statusCode()).isEqualTo(400);
	}

	@Test
	void aShardThatNobodyOwnsIsWaitedForAndRefusedWithTheReason() throws Exception {
		assertThat(get(this.first, "/shard/none").statusCode()).isEqualTo(404);
		this.first.manager().add(ShardSpec.builder("none").pin("absent").build());
		Awaitility.await().until(() -> this.first.manager().describe().shards().size() == 9);
		long start = System.nanoTime();
		HttpResponse<String> response = get(this.first, "/shard/none");
		this.first.manager().remove("none");
		assertThat(response.statusCode()).isEqualTo(503);
		assertThat(response.body()).contains("\"error\"").contains("shard none currently has no owner");
		assertThat(response.headers().firstValue("Retry-After")).isPresent();
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(4));
	}

	@Test
	void aRequestWaitsWhileTheNextOwnerAdds() throws Exception {
		RoutedApplication from = instance(owner("4"));
		RoutedApplication to = wrong("4");
		CountDownLatch mayAdd = new CountDownLatch(1);
		to.handler().mayAdd = mayAdd;
		try {
			move("4", to);
			Awaitility.await().until(() -> from.handler().dropped.contains("4"));
			CompletableFuture<HttpResponse<String>> atOld = sendAsync(from, "/shard/4");
			CompletableFuture<HttpResponse<String>> atNew = sendAsync(to, "/shard/4");
			assertThat(atOld).isNotDone();
			mayAdd.countDown();
			assertThat(atOld.get(10, TimeUnit.SECONDS).body()).isEqualTo(id(to));
			assertThat(atNew.get(10, TimeUnit.SECONDS).body()).isEqualTo(id(to));
		}
		finally {
			mayAdd.countDown();
		}
	}

	@Test
	void requestsUnderWayFinishBeforeTheShardIsDropped() throws Exception {
		RoutedApplication from = instance(owner("5"));
		RoutedApplication to = wrong("5");
		from.controller().entered = new CountDownLatch(1);
		CountDownLatch mayLeave = new CountDownLatch(1);
		from.controller().mayLeave = mayLeave;
		try {
			CompletableFuture<HttpResponse<String>> under = sendAsync(from, "/shard/5");
			assertThat(from.controller().entered.await(10, TimeUnit.SECONDS)).isTrue();
			move("5", to);
			CompletableFuture<HttpResponse<String>> later = sendAsync(from, "/shard/5");
			assertThat(from.handler().added).contains("5");
			mayLeave.countDown();
			assertThat(under.get(10, TimeUnit.SECONDS).body()).isEqualTo(id(from));
			assertThat(later.get(10, TimeUnit.SECONDS).body()).isIn(id(from), id(to));
			Awaitility.await().until(() -> from.handler().dropped.contains("5"));
		}
		finally {
			mayLeave.countDown();
			from.controller().mayLeave = new CountDownLatch(0);
		}
	}

	@Test
	void aMethodThatLostItsShardHasItsRequestSentOn() throws Exception {
		RoutedApplication owner = instance(owner("6"));
		owner.controller().notHeldFor = "6";
		HttpResponse<String> response = get(owner, "/lost/6");
		// the shard was not really lost, so that nobody else can answer
		assertThat(response.statusCode()).isEqualTo(503);
		assertThat(response.body()).contains("6");
		assertThat(get(owner, "/lost/6").body()).isEqualTo(id(owner));
		owner.controller().notHeldFor = "6";
		response = client.send(request(wrong("6"), "/any/6").POST(BodyPublishers.noBody()).build(),
				BodyHandlers.ofString());
		assertThat(response.statusCode()).isEqualTo(502);
		assertThat(response.body()).contains("may have been executed");
	}

	@Test
	void aMethodThatUsesAnotherShardHasNotLostItsOwn() throws Exception {
		assertThat(get(wrong("6"), "/mistaken/6").statusCode()).isEqualTo(500);
	}

	@Test
	void aClientThatGoesAwayEndsTheRequestAtTheOwner() throws Exception {
		try (InputStream stream = client.send(request(wrong("7"), "/stream/7").build(), BodyHandlers.ofInputStream())
			.body()) {
			assertThat(new String(stream.readNBytes(20), java.nio.charset.StandardCharsets.UTF_8))
				.startsWith("data: 0");
		}
		assertThat(instance(owner("7")).controller().clientGone.await(20, TimeUnit.SECONDS)).isTrue();
	}

	@Test
	void aRequestGetsAnIdempotencyKeyIfItHasNone() throws Exception {
		RoutedApplication wrong = wrong("0");
		HttpResponse<String> own = send(
				request(wrong, "/once/0").header("Idempotency-Key", "mine").POST(BodyPublishers.noBody()));
		HttpResponse<String> made = send(request(wrong, "/once/0").POST(BodyPublishers.noBody()));
		HttpResponse<String> direct = send(request(instance(owner("0")), "/once/0").POST(BodyPublishers.noBody()));
		assertThat(List.of(own.body(), made.body(), direct.body())).containsOnly(owner("0"));
		List<String> keys = instance(owner("0")).controller().idempotencyKeys;
		assertThat(keys.get(0)).isEqualTo("mine");
		assertThat(keys.subList(1, 3)).doesNotHaveDuplicates().allMatch((key) -> key.length() > 20);
	}

	private void move(String shard, RoutedApplication to) {
		this.first.manager().move(shard, id(to));
	}

	private String ownerFor(String key) {
		return this.first.bean(ShardRouter.class).ownerFor(key).orElseThrow().participantId();
	}

	private String keyNotOf(String participant) {
		return java.util.stream.IntStream.range(0, 100)
			.mapToObj((number) -> "key-" + number)
			.filter((key) -> !ownerFor(key).equals(participant))
			.findFirst()
			.orElseThrow();
	}

	private String owner(String shard) {
		ShardManager manager = this.first.manager();
		return manager.assignment().owners().get(shard).participantId();
	}

	private RoutedApplication instance(String id) {
		return id.equals("p1") ? this.first : this.second;
	}

	private String id(RoutedApplication instance) {
		return (instance == this.first) ? "p1" : "p2";
	}

	private RoutedApplication wrong(String shard) {
		return owner(shard).equals("p1") ? this.second : this.first;
	}

	private HttpRequest.Builder request(RoutedApplication instance, String path) {
		return HttpRequest.newBuilder(URI.create(instance.url() + path)).timeout(Duration.ofSeconds(20));
	}

	private HttpResponse<String> get(RoutedApplication instance, String path) throws Exception {
		return send(request(instance, path));
	}

	private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
		return client.send(request.build(), BodyHandlers.ofString());
	}

	private CompletableFuture<HttpResponse<String>> sendAsync(RoutedApplication instance, String path) {
		return client.sendAsync(request(instance, path).build(), BodyHandlers.ofString());
	}

	private String raw(RoutedApplication instance, String request) throws IOException {
		URI url = URI.create(instance.url());
		try (java.net.Socket socket = new java.net.Socket(url.getHost(), url.getPort())) {
			socket.getOutputStream().write(request.getBytes(java.nio.charset.StandardCharsets.US_ASCII));
			return new String(socket.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
		}
	}

}
