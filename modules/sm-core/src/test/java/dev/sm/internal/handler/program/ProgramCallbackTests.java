package dev.sm.internal.handler.program;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import com.sun.net.httpserver.HttpServer;
import dev.sm.fixture.AwkwardIds;
import dev.sm.internal.ownership.TestShard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatNoException;

class ProgramCallbackTests {

	private static final TestShard SHARD = new TestShard("orders", "7", 42, true);

	private final List<JsonNode> received = new CopyOnWriteArrayList<>();

	private HttpServer server;

	private ProgramCallback callback;

	@BeforeEach
	void start() throws IOException {
		this.server = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
		this.server.start();
		this.callback = new ProgramCallback(URI.create("http://127.0.0.1:" + this.server.getAddress().getPort()));
	}

	@AfterEach
	void stop() {
		this.server.stop(0);
	}

	@Test
	void processReceivesEveryIdUnchanged() throws Exception {
		respond("add-shard", 200);
		for (String id : AwkwardIds.ALL) {
			this.callback.add(TestShard.held(id));
		}
		assertThat(this.received).map((body) -> body.path("id").asString()).isEqualTo(AwkwardIds.ALL);
	}

	@Test
	void processReceivesTheEpochForItsFence() throws Exception {
		respond("add-shard", 200);
		this.callback.add(SHARD);
		assertThat(this.received.get(0).path("epoch").asLong()).isEqualTo(SHARD.epoch());
	}

	@Test
	void addFailsIfTheProcessReportsAnError() {
		respond("add-shard", 500);
		assertThatIOException().isThrownBy(() -> this.callback.add(SHARD)).withMessageContaining("status 500");
	}

	@Test
	void dropFailsIfTheProcessHasOnlyAcceptedIt() {
		respond("drop-shard", 202);
		assertThatIOException().isThrownBy(() -> this.callback.drop(SHARD)).withMessageContaining("status 202");
	}

	@Test
	void dropSucceedsIfTheProcessDoesNotHaveTheShard() {
		respond("drop-shard", 404);
		assertThatNoException().isThrownBy(() -> this.callback.drop(SHARD));
	}

	private void respond(String operation, int status) {
		this.server.createContext("/sm/admin/" + operation, (exchange) -> {
			this.received.add(JsonMapper.shared().readTree(exchange.getRequestBody()));
			exchange.sendResponseHeaders(status, -1);
			exchange.close();
		});
	}

}
