package dev.sm.testkit;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

import dev.sm.handler.ShardScheduled;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.RollbackOn;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

/** Events and transactions between a participant and the context of the test. */
@SmTest(value = SimulatedEventsTests.Orders.class, participants = 1)
@SpringJUnitConfig(SimulatedEventsTests.Audit.class)
class SimulatedEventsTests {

	@Test
	void ownAndSharedListenersAreCalledInOneOrder(SimulatedCluster cluster) {
		assertThat(placeOrder(cluster.participant("p1"))).containsExactly("first", "second", "third", "committed");
	}

	@Test
	void transactionsFollowTheRulesOfTheApplication() {
		try (var parent = new AnnotationConfigApplicationContext(Strict.class, Audit.class);
				SimulatedCluster cluster = SimulatedCluster.builder().beans(parent, Orders.class).build()) {
			assertThat(placeOrder(cluster.start("p1"))).containsExactly("first", "second", "third");
		}
	}

	private static List<String> placeOrder(SimulatedParticipant participant) {
		Placed event = new Placed(new ArrayList<>());
		assertThatIOException().isThrownBy(() -> participant.bean(Orders.class).place(event));
		return event.heard();
	}

	record Placed(List<String> heard) {
	}

	@EnableTransactionManagement(rollbackOn = RollbackOn.ALL_EXCEPTIONS)
	static class Strict {

	}

	static class Orders {

		@Autowired
		private ApplicationEventPublisher events;

		@ShardScheduled(cron = "@daily")
		void bill() {
		}

		@Transactional
		void place(Placed event) throws IOException {
			this.events.publishEvent(event);
			throw new IOException();
		}

		@EventListener
		@Order(2)
		void second(Placed event) {
			event.heard().add("second");
		}

	}

	static class Audit {

		@EventListener
		@Order(1)
		void first(Placed event) {
			event.heard().add("first");
		}

		@EventListener
		@Order(3)
		void third(Placed event) {
			event.heard().add("third");
		}

		@TransactionalEventListener
		void committed(Placed event) {
			event.heard().add("committed");
		}

	}

}
