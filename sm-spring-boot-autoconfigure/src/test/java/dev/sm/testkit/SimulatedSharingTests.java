package dev.sm.testkit;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;

import dev.sm.cache.ShardedTemplate;
import dev.sm.handler.ShardScheduled;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.transaction.FencedTransactions;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.RollbackOn;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIOException;

/** A participant beside a context that Spring Boot has not started. */
@SmTest(value = SimulatedSharingTests.Orders.class, participants = 1,
		properties = { "audit.keep=2d", "sm.cache.pools.default.nodes.a.url=memory:",
				"sm.cache.pools.sessions.nodes.a.url=memory:" })
@SpringJUnitConfig(SimulatedSharingTests.Audit.class)
class SimulatedSharingTests {

	@MockitoBean
	private FencedTransactions fence;

	@MockitoBean
	private ShardRouter router;

	@MockitoBean
	@Qualifier("sessions")
	private ShardedTemplate sessions;

	// https://github.com/spring-projects/spring-framework/issues/32822
	@Test
	void mockReplacesOnlyItsOwnPool(ApplicationContext context) {
		try (SimulatedCluster cluster = SimulatedCluster.builder().beans(context, Orders.class, Pools.class).build()) {
			Pools pools = cluster.start("p1").bean(Pools.class);
			assertThat(pools.named()).isSameAs(this.sessions);
			assertThat(pools.plain().increment("a", 1)).isEqualTo(1);
		}
	}

	@Test
	void keyedStateWorksBesideTheMocks(SimulatedCluster cluster) {
		KeyedState<Integer> likes = cluster.participant("p1").bean(KeyedStates.class).inMemory("likes", Integer.class);
		cluster.settle();
		assertThat(likes.update("a", (none) -> 1)).isEqualTo(1);
	}

	@Test
	void participantGetsSharedMocksSettingsAndClocks(SimulatedCluster cluster) {
		SimulatedParticipant participant = cluster.participant("p1");
		assertThat(participant.bean(FencedTransactions.class)).isSameAs(this.fence);
		assertThat(participant.bean(Audit.class).keep).hasDays(2);
		assertThat(participant.bean(Orders.class).now())
			.hasToString(cluster.clock().instant().atZone(ZoneOffset.ofHours(9)).toString());
	}

	@Test
	void killedOwnerCannotCommit(SimulatedCluster cluster) {
		SimulatedParticipant owner = cluster.participant("p1");
		KeyedState<Integer> likes = owner.bean(KeyedStates.class).durable("likes", Integer.class);
		cluster.settle();
		assertThatExceptionOfType(ShardNotHeldException.class)
			.isThrownBy(() -> owner.bean(TransactionTemplate.class).executeWithoutResult((status) -> {
				likes.update("a", (none) -> 1);
				owner.kill();
			}));
		assertThat(owner.held()).isEmpty();
	}

	@Test
	void namedClassLeavesItsOtherSharedBeans() {
		try (var parent = new AnnotationConfigApplicationContext(Fee.class, Express.class);
				SimulatedCluster cluster = SimulatedCluster.builder()
					.beans(parent, Orders.class, Fee.class, Fees.class)
					.build()) {
			SimulatedParticipant participant = cluster.start("p1");
			assertThat(participant.bean(Fees.class).all()).containsExactlyInAnyOrder(participant.bean(Fee.class),
					parent.getBean("express", Fee.class));
		}
	}

	// https://github.com/spring-projects/spring-framework/issues/28283
	@Test
	void proxiedListenerThatInjectsItselfIsCalledOnce() {
		try (var parent = new AnnotationConfigApplicationContext(Strict.class, ResourcelessTransactionManager.class,
				SelfInjected.class);
				SimulatedCluster cluster = SimulatedCluster.builder().beans(parent, Orders.class).build()) {
			assertThat(placeOrder(cluster.start("p1"))).containsExactly("second", "proxied");
		}
	}

	@Test
	void ownAndSharedListenersAreCalledInOneOrder(SimulatedCluster cluster) {
		assertThat(placeOrder(cluster.participant("p1"))).containsExactly("first", "second", "third", "factory",
				"committed");
	}

	@Test
	void transactionsFollowTheRulesOfTheApplication() {
		try (var parent = new AnnotationConfigApplicationContext(Strict.class, Audit.class);
				SimulatedCluster cluster = SimulatedCluster.builder().beans(parent, Orders.class).build()) {
			assertThat(placeOrder(cluster.start("p1"))).containsExactly("first", "second", "third", "factory");
		}
	}

	private static List<String> placeOrder(SimulatedParticipant participant) {
		Placed event = new Placed(new ArrayList<>());
		assertThatIOException().isThrownBy(() -> participant.bean(Orders.class).place(event));
		return event.heard();
	}

	record Placed(List<String> heard) {
	}

	@EnableTransactionManagement(rollbackOn = RollbackOn.ALL_EXCEPTIONS, proxyTargetClass = true)
	static class Strict {

	}

	static class Orders {

		@Autowired
		private ApplicationEventPublisher events;

		@Autowired
		private Clock tokyo;

		ZonedDateTime now() {
			return ZonedDateTime.now(this.tokyo);
		}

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

	@ConfigurationProperties("audit")
	static class Audit {

		private Duration keep;

		void setKeep(Duration keep) {
			this.keep = keep;
		}

		@Bean
		ApplicationListener<PayloadApplicationEvent<String>> texts() {
			return (event) -> {
				throw new AssertionError("Nobody publishes a text");
			};
		}

		@Bean
		ListeningFactory factory() {
			return new ListeningFactory();
		}

		@Bean
		Clock utc() {
			return Clock.systemUTC();
		}

		@Bean
		Clock tokyo() {
			return Clock.system(ZoneOffset.ofHours(9));
		}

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

	record Pools(ShardedTemplate plain, @Qualifier("sessions") ShardedTemplate named) {
	}

	static class ListeningFactory implements FactoryBean<String>, ApplicationListener<PayloadApplicationEvent<Placed>> {

		@Override
		public void onApplicationEvent(PayloadApplicationEvent<Placed> event) {
			event.getPayload().heard().add("factory");
		}

		@Override
		public String getObject() {
			return "";
		}

		@Override
		public Class<?> getObjectType() {
			return String.class;
		}

	}

	static class Fee {

	}

	static class Express {

		@Bean
		Fee express() {
			return new Fee();
		}

	}

	record Fees(List<Fee> all) {
	}

	static class SelfInjected implements ApplicationListener<PayloadApplicationEvent<Placed>> {

		@Autowired
		SelfInjected self;

		@Override
		@Transactional
		public void onApplicationEvent(PayloadApplicationEvent<Placed> event) {
			event.getPayload().heard().add("proxied");
		}

	}

}
