package dev.sm.docs;

import java.io.IOException;
import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.backplane.ClientConnection;
import dev.sm.backplane.ClientConnections;
import dev.sm.fixture.Baggage;
import dev.sm.internal.call.Instances;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.web.socket.TextMessage;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.client.standard.StandardWebSocketClient;
import org.springframework.web.socket.config.annotation.EnableWebSocket;
import org.springframework.web.socket.config.annotation.WebSocketConfigurer;
import org.springframework.web.socket.handler.TextWebSocketHandler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** The examples of {@code docs/devices.md}, and the wiring of client connections. */
@Timeout(90)
@Tag("full")
class ChargersTests {

	private final Instances instances = new Instances();

	@AfterEach
	void close() {
		this.instances.close();
	}

	@Test
	void aChargerAnswersThroughAnotherInstance() throws Exception {
		ConfigurableApplicationContext a = start("a", "none");
		ConfigurableApplicationContext b = start("b", "servlet", Web.class, ChargerSockets.class);
		ClientConnections connections = a.getBean(ClientConnections.class);
		String url = "ws://127.0.0.1:" + b.getEnvironment().getProperty("local.server.port") + "/chargers";
		WebSocketSession charger = new StandardWebSocketClient().execute(new Charger(), url).get();
		await().until(() -> connections.keys().contains("c7"));
		a.getBean(Baggage.class).send(Map.of("traceparent", "00-1\nforged:x"));

		assertThat(new Chargers(connections).ask("c7", "reset").get()).contains("accepted");

		assertThat(b.getBean(Baggage.class).received("traceparent")).isEqualTo("00-1\nforged:x");
		a.getBean(RecordedObservations.class).areAsThePageSays("sm.backplane.command");
		await()
			.untilAsserted(() -> b.getBean(RecordedObservations.class).areAsThePageSays("sm.backplane.command.write"));
		assertThat(commands(a, "success")).isOne();
		assertThat(b.getBean(MeterRegistry.class).get("sm.backplane.connections").gauge().value()).isOne();
		charger.close();
		await().until(() -> connections.keys().isEmpty());
	}

	@Test
	void aLimitWaitsForAnAbsentCharger() throws Exception {
		ConfigurableApplicationContext context = start("a", "none", Database.class, Chargers.class,
				ChargingLimits.class);
		context.getBean(ChargingLimits.class).set("c7", 16);
		await().until(() -> commands(context, "not-connected") > 0);
		List<String> texts = new CopyOnWriteArrayList<>();
		ClientConnection connection = context.getBean(ClientConnections.class).open("c7", texts::add);
		await().until(() -> {
			context.getBean(ChargingLimits.class).onConnected("c7");
			return !texts.isEmpty();
		});
		assertThat(texts.get(0)).contains("limit to 16 A");
		// as if the next owner had already delivered a newer limit
		context.getBean(JdbcClient.class).sql("update charger set amperes = 6").update();
		connection.answer(JsonMapper.shared().readTree(texts.get(0)).path("id").asString(), "accepted");
		await().until(() -> texts.size() == 2);
		assertThat(texts.get(1)).contains("limit to 6 A");
		connection.close();
	}

	@Test
	void oneInstanceNeedsNoSetupAndOutlastsAPause() throws Exception {
		ConfigurableApplicationContext context = start("a", "none");
		ClientConnections connections = context.getBean(ClientConnections.class);
		List<String> texts = new CopyOnWriteArrayList<>();
		connections.open("c7", texts::add);
		connections.send("c7", "before").get();
		context.pause();
		context.restart();
		connections.send("c7", "after").get();
		assertThat(texts).containsExactly("before", "after");
		assertThat(connections.keys()).containsExactly("c7");
	}

	private ConfigurableApplicationContext start(String id, String web, Class<?>... beans) {
		List<Class<?>> all = new ArrayList<>(List.of(beans));
		all.add(Application.class);
		return this.instances.start(id, all, "test.backplane=true", "spring.main.web-application-type=" + web,
				"spring.cloud.consul.enabled=false", "management.defaults.metrics.export.enabled=false",
				"management.observations.enable.http=false");
	}

	private static double commands(ConfigurableApplicationContext context, String outcome) {
		return context.getBean(MeterRegistry.class)
			.get("sm.backplane.commands")
			.tag("outcome", outcome)
			.functionCounter()
			.count();
	}

	@EnableAutoConfiguration
	@Import({ SimpleMeterRegistry.class, Baggage.class, RecordedObservations.class })
	static class Application {

	}

	static class Database {

		@Bean
		HikariDataSource dataSource() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:chargers");
			return pool;
		}

		@Bean
		JdbcClient jdbcClient(HikariDataSource dataSource) {
			JdbcClient client = JdbcClient.create(dataSource);
			client.sql("create table charger (id varchar, amperes int) as values ('c7', 32)").update();
			return client;
		}

		@Bean
		JdbcTransactionManager transactionManager(HikariDataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	@EnableWebSocket
	static class Web {

		@Bean
		WebSocketConfigurer paths(ChargerSockets sockets) {
			return (registry) -> registry.addHandler(sockets, "/chargers");
		}

		@Bean
		Filter login() {
			return (request, response, chain) -> chain
				.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {
					@Override
					public Principal getUserPrincipal() {
						return () -> "c7";
					}
				}, response);
		}

	}

	private static final class Charger extends TextWebSocketHandler {

		@Override
		protected void handleTextMessage(WebSocketSession socket, TextMessage message) throws IOException {
			socket.sendMessage(new TextMessage(message.getPayload().replace("reset", "accepted")));
		}

	}

}
