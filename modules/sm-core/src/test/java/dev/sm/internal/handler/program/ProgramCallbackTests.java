package dev.sm.internal.handler.program;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import com.sun.net.httpserver.HttpServer;
import dev.sm.fixture.AwkwardIds;
import dev.sm.internal.ownership.TestShard;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;

class ProgramCallbackTests {

	@Test
	void processReceivesEveryIdUnchanged() throws Exception {
		List<String> received = new CopyOnWriteArrayList<>();
		JsonMapper json = new JsonMapper();
		HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getByName("127.0.0.1"), 0), 0);
		server.createContext("/sm/admin/add-shard", (exchange) -> {
			received.add(json.readTree(exchange.getRequestBody()).path("id").asString());
			exchange.sendResponseHeaders(200, -1);
			exchange.close();
		});
		server.start();
		try {
			ProgramCallback callback = new ProgramCallback(
					URI.create("http://127.0.0.1:" + server.getAddress().getPort()));
			for (String id : AwkwardIds.ALL) {
				callback.add(TestShard.held(id));
			}
		}
		finally {
			server.stop(0);
		}
		assertThat(received).isEqualTo(AwkwardIds.ALL);
	}

}
