package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.temporal.ChronoUnit;

import dev.sm.routing.ShardRouter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Two real instances, and somebody who writes requests by hand to the one that is not the
 * owner.
 */
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HostileClientTests {

	private RoutedApplication first;

	private RoutedApplication second;

	/** Overridden by other kinds of web server. */
	RoutedApplication start(String prefix, String id, String... properties) {
		return RoutedApplication.start(prefix, id, properties);
	}

	@BeforeAll
	void start() {
		this.first = start("/hostile", "p1");
		this.second = start("/hostile", "p2");
		RoutedApplication.awaitSpread(this.first, this.second);
	}

	@AfterAll
	void stop() {
		assertThat(this.first.bean(BodyWatch.class).late).isEmpty();
		assertThat(this.second.bean(BodyWatch.class).late).isEmpty();
		this.second.close();
		this.first.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "Content-Length: 3\r\nContent-Length: 30\r\n\r\nabc",
			"Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\nGET /param?key=smuggled HTTP/1.1\r\nHost: a\r\n\r\n",
			"Content-Length: 3\r\nTransfer-Encoding : chunked\r\n\r\nabc",
			"Content-Length: 3\r\nTransfer-Encoding: xchunked\r\n\r\nabc",
			"Transfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n0\r\n\r\n",
			"Transfer-Encoding: chunked\r\n\r\n3;x=\"\r\n\"\r\nabc\r\n0\r\nX-Key: a\r\n\r\n",
			"Transfer-Encoding: chunked\r\n\r\nfffffffffffffffff\r\nabc", "Content-Length: -1\r\n\r\n",
			"Content-Length: 3\r\nConnection: Content-Length, close\r\n\r\nabc",
			"Content-Length: 3\r\nExpect: 100-continue\r\n\r\nabc", "Expect: x\r\nContent-Length: 3\r\n\r\nabc",
			"Content-Length: 0\r\nUpgrade: h2c\r\nConnection: Upgrade, HTTP2-Settings\r\nHTTP2-Settings: AAMAAABkAAQCAAAAAAIAAAAA\r\n\r\n" })
	void whatAServerMightReadInTwoWaysLeavesNothingBehind(String rest) throws IOException {
		String shard = this.second.handler().added.iterator().next();
		String received = raw("POST /body/" + shard + " HTTP/1.1\r\nHost: a\r\n" + rest);
		// a body that turns out to be malformed on its way ends the connection
		assertThat(received).matches("(?s)|HTTP/1.1 (100|201|400|408|411|413|417|501) .*").doesNotContain("smuggled");
		for (int i = 0; i < 3; i++) {
			assertThat(raw("GET /shard/" + shard + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"))
				.startsWith("HTTP/1.1 200")
				.endsWith("p2");
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "http://169.254.169.254/shard/%s", "//169.254.169.254/../shard/%s", "/shard/../shard/%s",
			"/shard/%s?@169.254.169.254/", "/shard/%s#@169.254.169.254/", "/shard;@169.254.169.254/%s" })
	void noFormOfAPathLeadsElsewhere(String path) throws IOException {
		String shard = this.second.handler().added.iterator().next();
		String received = raw("GET " + path.formatted(shard)
				+ " HTTP/1.1\r\nHost: 169.254.169.254\r\nX-Forwarded-Host: 169.254.169.254\r\nConnection: close\r\n\r\n");
		assertThat(received).matches("(?s)HTTP/1.1 (200 .*p2|400 .*|404 .*)");
	}

	@Test
	void aKeyWithLineBreaksIsAKey() throws IOException {
		for (int number = 0; number < 8; number++) {
			String key = "a" + number + "%0d%0aX-Evil:%20yes%0d%0a%0d%0aGET%20/";
			String received = raw("GET /path/" + key + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
			assertThat(received).matches("(?s)HTTP/1.1 (200|400|404) .*").doesNotContain("\nX-Evil");
		}
	}

	@Test
	void aHeaderArrivesByteForByte() throws IOException {
		for (int number = 0; number < 16; number++) {
			String key = "k\u00e4se-" + number;
			String owner = this.first.bean(ShardRouter.class).ownerFor(key).orElseThrow().participantId();
			assertThat(raw("GET /header HTTP/1.1\r\nHost: a\r\nConnection: close\r\nX-Key: " + key + "\r\n\r\n"))
				.matches("(?s)HTTP/1.1 200 .*" + owner);
		}
	}

	@Test
	void aTransferCodingIsNotLostOnTheWay() throws IOException {
		assertThat(raw("POST /body/" + this.second.handler().added.iterator().next()
				+ " HTTP/1.1\r\nHost: a\r\nConnection: close\r\nTransfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n"))
			.startsWith("HTTP/1.1 501");
	}

	/** Otherwise a client could choose which instance executes. */
	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"',
			value = { "/cookie|Cookie: key=k%s|Cookie: a=1; key=k%s; key=other", "/whole/k%s|A: b|/whole/%%6B%s",
					"/path/k%s|A: b|/path/%%6B%s;x=y" })
	void aKeyHasOneOwnerHoweverItIsSpelled(String path, String header, String other) throws IOException {
		for (int number = 0; number < 12; number++) {
			String usual = get(path.formatted(number), header.formatted(number));
			String spelled = other.startsWith("/") ? get(other.formatted(number), header)
					: get(path, other.formatted(number));
			assertThat(spelled).isEqualTo(usual);
		}
	}

	@Test
	void anEncodedCookieGoesToTheOwnerOfWhatTheMethodGets() throws IOException {
		for (int number = 0; number < 12; number++) {
			String key = (decodesCookies() ? "k" : "%6b") + number;
			assertThat(get("/cookie", "Cookie: key=%6b" + number))
				.isEqualTo(this.first.bean(ShardRouter.class).ownerFor(key).orElseThrow().participantId());
		}
	}

	/** Whether the web framework decodes the value of a {@code @CookieValue}. */
	boolean decodesCookies() {
		return true;
	}

	@Test
	void aConstantHasOneOwnerHoweverItIsSpelled() throws IOException {
		for (ChronoUnit unit : ChronoUnit.values()) {
			assertThat(get("/constant?key=%20" + unit.name() + "%20", "A: b"))
				.isEqualTo(get("/constant?key=" + unit.name(), "A: b"));
		}
	}

	/** Which instance has served a request. */
	private String get(String path, String header) throws IOException {
		String received = raw("GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n" + header + "\r\n\r\n");
		assertThat(received).startsWith("HTTP/1.1 200").containsPattern("p[12]");
		return received.replaceAll("(?s).*(p[12]).*", "$1");
	}

	/** What the instance says until it ends the connection or is silent. */
	private String raw(String request) throws IOException {
		URI url = URI.create(this.first.url());
		StringBuilder received = new StringBuilder();
		try (Socket socket = new Socket(url.getHost(), url.getPort())) {
			socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
			byte[] bytes = new byte[8192];
			for (int read = 1; read > 0;) {
				// without an end of the connection there is no other end of what it says
				boolean ends = received.isEmpty() || request.contains("Connection: close");
				socket.setSoTimeout(ends ? 30_000 : 500);
				read = socket.getInputStream().read(bytes);
				received.append(new String(bytes, 0, Math.max(read, 0), StandardCharsets.ISO_8859_1));
			}
		}
		catch (IOException ex) {
			// it waits for more, or has had enough
		}
		return received.toString();
	}

}
