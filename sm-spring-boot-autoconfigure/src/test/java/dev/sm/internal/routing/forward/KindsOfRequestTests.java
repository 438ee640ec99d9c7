package dev.sm.internal.routing.forward;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.netty.ByteBufFlux;
import reactor.netty.http.HttpProtocol;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The kinds of request with Spring MVC on Tomcat, and those that only Spring MVC knows.
 */
class KindsOfRequestTests extends KindsOfRequestContract {

	@Override
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.start(prefix, id, properties);
	}

	@Override
	String[] properties() {
		return KindsApplication.PROPERTIES;
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "?discount=10%", "?a=%zz&b=1%" })
	void theOwnerSeesTheSame(String query) throws Exception {
		String request = "GET /seen/" + this.shards.get(0) + query + " HTTP/1.1\r\nHost: shop.example:81\r\n"
				+ "X-Name: k\u00e4se\r\nAccept: */*\r\nX-Forwarded-Prefix: /shop\r\nX-Forwarded-Proto: https\r\n"
				+ "Cookie: c=" + "x".repeat(7500) + "\r\nConnection: close\r\n\r\n";
		assertThat(body(raw(this.other, request))).isEqualTo(body(raw(this.owner, request)))
			.contains("https://shop.example");
	}

	@Test
	void allInstancesAcceptTheSameHeaders() throws Exception {
		String start = "POST /trailers/" + this.shards.get(0)
				+ " HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 1\r\n";
		String many = start
				+ IntStream.range(0, 97).mapToObj((i) -> "X-" + i + ": a\r\n").collect(Collectors.joining());
		String full = start + "X-Long: " + "x".repeat(8192 - start.length() - 12);
		for (RoutedApplication instance : List.of(this.owner, this.other)) {
			assertThat(raw(instance, many + "\r\nx")).startsWith("HTTP/1.1 200");
			assertThat(raw(instance, full + "\r\n\r\nx")).startsWith("HTTP/1.1 200");
			assertThat(raw(instance, full + "x\r\n\r\nx")).matches("(?s)HTTP/1.1 (400|431).*");
		}
	}

	@Test
	void aFormWithItsKeyInTheQueryIsServedByItsOwner() throws Exception {
		for (RoutedApplication instance : List.of(this.owner, this.other)) {
			assertThat(post(instance, "/form?id=" + this.shards.get(0), "text=Käse"))
				.isEqualTo("p1 " + this.shards.get(0) + " Käse");
		}
	}

	@Test
	void aKeyIsWhatTheMethodGets() throws Exception {
		String three = String.valueOf(this.owner.manager().assignment().owners().get("3").participantId());
		for (RoutedApplication instance : List.of(this.owner, this.other)) {
			for (String query : List.of("", "?id=3", "?id=03", "?id=", "?id=%2B3")) {
				assertThat(get(instance, "/number" + query).body()).as(query).isEqualTo(three + " 3");
			}
			// the method would get "0,1", which is no shard
			assertThat(get(instance, "/seen/" + this.shards.get(0) + ";x=1").body()).contains("\"at\":\"p1\"");
			assertThat(get(instance, "/legacy/" + this.shards.get(0) + ";x/x").body()).isEqualTo("p1");
		}
	}

	/** See https://github.com/kubernetes/ingress-nginx/issues/11162. */
	@Test
	void aMethodMaySetTransferEncoding() throws Exception {
		assertThat(get(this.other, "/chunked/" + this.shards.get(0)).body()).isEqualTo("p1");
	}

	/** Jetty decompresses it, and hides its length. */
	@Test
	void aCompressedBodyArrives() throws Exception {
		ByteArrayOutputStream bytes = new ByteArrayOutputStream();
		try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
			gzip.write("text".getBytes(StandardCharsets.UTF_8));
		}
		List<String> echoes = new ArrayList<>();
		for (RoutedApplication instance : List.of(this.owner, this.other)) {
			echoes.add(
					client
						.send(request(instance, "/trailers/" + this.shards.get(0)).header("Content-Encoding", "gzip")
							.POST(BodyPublishers.ofByteArray(bytes.toByteArray()))
							.build(), BodyHandlers.ofString())
						.body());
		}
		assertThat(echoes.get(1)).isNotEmpty().isEqualTo(echoes.get(0));
	}

	/**
	 * See https://github.com/envoyproxy/envoy/issues/6435 and
	 * https://github.com/quarkusio/quarkus/pull/53930.
	 */
	@Test
	void aRouteReadsThePathAsTheContainerDoes() throws Exception {
		String shard = this.shards.get(0);
		String others = this.other.handler().added.iterator().next();
		for (String path : List.of("/plain/", "/x/../plain/", "/plain/./", "/plain;a=%zz/",
				"/plain/" + others + "/../")) {
			assertThat(raw(this.other, "GET " + path + shard + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"))
				.as(path)
				.contains("p1/" + shard);
		}
		// a socket of an unknown shard shows whether its key was found
		assertThat(raw(this.other,
				"GET /x/../socket/none HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, close\r\nUpgrade: websocket\r\n\r\n"))
			.contains(TargetResolver.UNKNOWN);
	}

	@Test
	void aKeyInAPartOfAFormIsRefusedByOthers() throws Exception {
		String body = "--b\r\nContent-Disposition: form-data; name=\"id\"\r\n\r\n" + this.shards.get(0)
				+ "\r\n--b--\r\n";
		for (RoutedApplication instance : List.of(this.owner, this.other)) {
			HttpResponse<String> response = client
				.send(request(instance, "/form").header("Content-Type", "multipart/form-data; boundary=b")
					.POST(BodyPublishers.ofString(body))
					.build(), BodyHandlers.ofString());
			assertThat(response.statusCode()).as(response.body()).isEqualTo((instance == this.owner) ? 200 : 421);
		}
	}

	@Test
	void nobodyMakesAControllerToFindAKey() throws Exception {
		long before = KindsApplication.Each.made.getCount();
		assertThat(get(this.other, "/each/" + this.shards.get(0)).body()).isEqualTo("each");
		assertThat(before - KindsApplication.Each.made.getCount()).isEqualTo(1);
	}

	@Test
	void eventStreamsAreOpenBeforeTheirFirstEventAndEndWhenTheShardMoves() throws Exception {
		String shard = this.shards.get(1);
		HttpResponse<InputStream> events = client.send(request(this.other, "/events/" + shard).build(),
				BodyHandlers.ofInputStream());
		assertThat(events.statusCode()).isEqualTo(200);
		KindsApplication.Kinds kinds = this.owner.bean(KindsApplication.Kinds.class);
		kinds.emitters.get(0).send("first");
		assertThat(new String(events.body().readNBytes(16), StandardCharsets.UTF_8)).isEqualTo(":open\n\ndata:firs");
		this.owner.manager().move(shard, "p2");
		assertThat(events.body().readAllBytes()).hasSizeLessThan(10);
		assertThat(kinds.ended.await(20, TimeUnit.SECONDS)).isTrue();
	}

	@Test
	void aHeadOnAnEventStreamDelaysNoOtherRequest() throws Exception {
		String shard = this.shards.get(0);
		try {
			assertThat(raw(this.other, "HEAD /endless/" + shard + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"))
				.startsWith("HTTP/1.1 200");
			assertThat(post(this.other, "/form?id=" + shard, "text=a")).isEqualTo("p1 " + shard + " a");
		}
		finally {
			this.owner.bean(KindsApplication.Kinds.class).endless.complete();
		}
	}

	/** See https://github.com/envoyproxy/envoy/pull/16545. */
	@Test
	void notModifiedGainsNoLength() throws Exception {
		assertThat(raw(this.other,
				"GET /unchanged/" + this.shards.get(0) + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"))
			.startsWith("HTTP/1.1 304")
			.doesNotContain("Content-Length");
	}

	@Test
	void aBodyThatBreaksBeforeItsFirstByteIsNoSuccess() throws Exception {
		assertThat(raw(this.other,
				"DELETE /unchanged/" + this.shards.get(0)
						+ " HTTP/1.1\r\nHost: a\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n"))
			.matches("(?s)|HTTP/1.1 400.*");
	}

	@Test
	void aFormOverHttp2NeedsNoLength() {
		assertThat(reactor.netty.http.client.HttpClient.newConnection()
			.protocol(HttpProtocol.H2C)
			.headers((headers) -> headers.set("Content-Type", "application/x-www-form-urlencoded"))
			.post()
			.uri(this.other.url() + "/form?id=" + this.shards.get(0))
			.send(ByteBufFlux.fromString(Flux.just("text=", "tea")))
			.responseContent()
			.aggregate()
			.asString()
			.block()).endsWith(" tea");
	}

	private static String post(RoutedApplication instance, String path, String form) throws Exception {
		return client
			.send(request(instance, path).header("Content-Type", "application/x-www-form-urlencoded")
				.POST(BodyPublishers.ofString(form))
				.build(), BodyHandlers.ofString())
			.body();
	}

}
