package dev.sm.internal.state;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.call.ShardKey;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.internal.call.Instances;
import dev.sm.manager.ShardManager;
import dev.sm.message.Inbox;
import dev.sm.message.InboxListener;
import dev.sm.message.Inboxes;
import dev.sm.routing.ShardRouter;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.testkit.SimulatedCluster;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.util.StringUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

/**
 * Tests that the {@code close()} of a live object cannot call a keyed method, and that it
 * can send messages and update its state instead.
 */
@Tag("full")
@Timeout(120)
class ClosingObjectsTests {

	private static final List<String> received = new CopyOnWriteArrayList<>();

	private final Instances instances = new Instances();

	private final String database = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

	@AfterEach
	void stop() {
		this.instances.close();
		received.clear();
	}

	@Test
	void idleObjectSendsAndSaves() {
		Rooms rooms = start("a", "idle-millis=1").getBean(Rooms.class);
		rooms.join("room");
		awaitMessages();
		await().untilAsserted(() -> assertThat(rooms.saved("room")).containsExactly(1, 1));
	}

	@Test
	void objectSendsAndSavesDuringAHandoff() {
		ConfigurableApplicationContext a = start("a");
		Instances.awaitEven(a, start("b"));
		String key = Instances.keyOwnedBy(a);
		a.getBean(Rooms.class).join(key);
		a.getBean(ShardManager.class).move(a.getBean(ShardRouter.class).shardFor(key), "b");
		awaitMessages();
		assertThat(a.getBean(Rooms.class).saved(key)).containsExactly(1, 1);
	}

	@Test
	void objectSendsAndSavesDuringTheShutdownOfTheLastInstance() {
		ConfigurableApplicationContext last = start("a");
		last.getBean(Rooms.class).join("room");
		last.close();
		assertThat(received).isEmpty();
		Rooms rooms = start("b").getBean(Rooms.class);
		awaitMessages();
		assertThat(rooms.saved("room")).containsExactly(1, 1);
	}

	@Test
	void staleObjectSendsButDoesNotSave() {
		ConfigurableApplicationContext a = start("a");
		a.getBean(Rooms.class).join("room");
		a.getBean(StateRuntime.class).reload("shop", "scores");
		awaitMessages();
		assertThat(a.getBean(Rooms.class).saved("room")).containsExactly(0, 0);
	}

	@Test
	void objectSendsAndSavesInASimulatedCluster() {
		DriverManagerDataSource dataSource = new DriverManagerDataSource(this.database);
		try (AnnotationConfigApplicationContext shared = new AnnotationConfigApplicationContext()) {
			shared.registerBean(DriverManagerDataSource.class, () -> dataSource);
			shared.registerBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(dataSource));
			shared.refresh();
			try (SimulatedCluster cluster = SimulatedCluster.builder().beans(shared, Rooms.class).build()) {
				List.of("a", "b").forEach(cluster::start);
				cluster.settle();
				cluster.ownerOfKey("room").bean(Rooms.class).join("room");
				cluster.ownerOfKey("room").stop();
				cluster.settle();
				cluster.advance(Duration.ofSeconds(10));
				awaitMessages();
				assertThat(cluster.ownerOfKey("room").bean(Rooms.class).saved("room")).containsExactly(1, 1);
			}
		}
	}

	private ConfigurableApplicationContext start(String id, String... properties) {
		return this.instances.start(id, List.of(DatabaseBeans.class, Rooms.class), StringUtils.concatenateStringArrays(
				properties, new String[] { "database=" + this.database, "sm.coordination.type=local" }));
	}

	private static void awaitMessages() {
		await().atMost(Duration.ofSeconds(30))
			.untilAsserted(() -> assertThat(received).containsExactlyInAnyOrder("message", "timer", "event"));
	}

	record Closed(String room) {
	}

	static class Rooms {

		private final KeyedState<Integer> scores;

		private final KeyedState<Integer> visits;

		private final KeyedObjects<AutoCloseable> rooms;

		Rooms(KeyedStates states, Inboxes inboxes, ApplicationEventPublisher events, ObjectProvider<Rooms> self,
				@Value("${idle-millis:3600000}") long idleMillis) {
			this.scores = states.durable("scores", Integer.class);
			this.visits = states.writeBehind("visits", Integer.class);
			Inbox<String> notes = inboxes.transactional("notes", String.class, (note) -> received.add(note.message()));
			this.rooms = states.live("rooms", (key) -> () -> {
				assertThatIllegalStateException().isThrownBy(() -> self.getObject().saved(key))
					.withMessageContaining("Send a message instead");
				notes.send(key, "message");
				notes.schedule("player of " + key, "timer", Instant.EPOCH);
				events.publishEvent(new Closed(key));
				this.scores.update(key, (none) -> 1);
				this.visits.update(key, (none) -> 1);
			}, Duration.ofMillis(idleMillis));
		}

		void join(@ShardKey String key) {
			this.rooms.invoke(key, (room) -> true);
		}

		List<Integer> saved(@ShardKey String key) {
			return List.of(Objects.requireNonNullElse(this.scores.get(key), 0),
					Objects.requireNonNullElse(this.visits.get(key), 0));
		}

		@InboxListener(name = "closed-rooms", key = "#event.room", transactional = false)
		void on(Closed event) {
			received.add("event");
		}

	}

}
