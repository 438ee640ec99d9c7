package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.InboxListener;
import dev.sm.message.Inboxes;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import io.micrometer.context.ThreadLocalAccessor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.test.util.AopTestUtils;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;

/** Application events that go through inboxes, and the context that a message keeps. */
@SmTest(value = { InboxListenerTests.Listeners.class, InboxListenerTests.Tenants.class }, participants = 2)
@SpringJUnitConfig(SimulatedInboxTests.Database.class)
class InboxListenerTests {

	private static final List<String> seen = new ArrayList<>();

	@Autowired
	JdbcTransactionManager manager;

	private SimulatedCluster cluster;

	private Listeners listeners;

	@BeforeEach
	void begin(SimulatedCluster cluster) {
		seen.clear();
		this.cluster = cluster;
		this.listeners = AopTestUtils.getTargetObject(cluster.ownerOfKey("tea").bean(Listeners.class));
	}

	@AfterEach
	void end() {
		Tenants.CURRENT.remove();
	}

	@Test
	void eachListenerGetsTheCommittedEventsInOrderThoughThePublisherCrashes() {
		new TransactionTemplate(this.manager).executeWithoutResult((status) -> {
			publish(new Ordered("tea", 0));
			status.setRollbackOnly();
		});
		publish(new Ordered("tea", 1));
		publish(new Ordered("tea", 2));
		assertThat(seen).isEmpty();
		this.cluster.ownerOfKey("tea").kill();
		this.cluster.settle();
		assertThat(seen).hasSize(4)
			.containsSubsequence("stock tea 1 true", "stock tea 2 true")
			.contains("mail 1 false", "mail 2 false");
	}

	@Test
	void subtypeWithItsTypeInTheJsonReachesTheListener() {
		publish(new Parcel("p"));
		this.cluster.settle();
		assertThat(seen).containsExactly("Parcel[id=p]");
	}

	@Test
	void tenantIsRestoredBeforeTheTransactionBeginsAndDoesNotLeak() {
		Collection<TransactionExecutionListener> former = List.copyOf(this.manager.getTransactionExecutionListeners());
		this.manager.addListener(new TransactionExecutionListener() {
			@Override
			public void beforeBegin(TransactionExecution transaction) {
				seen.add("begin " + Tenants.CURRENT.get());
			}
		});
		send("acme", "tea", "a");
		send(null, "tea", "b");
		Tenants.CURRENT.set("other");
		this.listeners.batches.schedule("tea", "c", this.cluster.clock().instant().plusSeconds(2));
		Tenants.CURRENT.set("own");
		this.cluster.advance(Duration.ofSeconds(3));
		this.manager.setTransactionExecutionListeners(new ArrayList<>(former));
		assertThat(seen).containsExactly("begin acme", "acme [a]", "begin null", "null [b]", "begin other",
				"other [c]");
		assertThat(Tenants.CURRENT.get()).isEqualTo("own");
	}

	private void send(String tenant, String key, String message) {
		Tenants.CURRENT.set(tenant);
		this.listeners.batches.send(key, message);
	}

	private void publish(Object event) {
		this.listeners.events.publishEvent(event);
	}

	record Ordered(String product, int number) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
	sealed interface Shipment {

		String id();

	}

	record Parcel(String id) implements Shipment {
	}

	static class Listeners {

		final ApplicationEventPublisher events;

		final Inbox<String> batches;

		Listeners(ApplicationEventPublisher events, Inboxes inboxes) {
			this.events = events;
			this.batches = inboxes.batched("batches", String.class,
					(batch) -> seen.add(Tenants.CURRENT.get() + " " + batch.stream().map(Delivery::message).toList()));
		}

		@InboxListener(name = "stock", key = "#event.product")
		@Transactional
		void stock(Ordered event, Delivery<Ordered> delivery) {
			seen.add("stock " + delivery.key() + " " + event.number() + " "
					+ TransactionSynchronizationManager.isActualTransactionActive());
		}

		@InboxListener(name = "${none:mails}", transactional = false)
		void mail(Ordered event) {
			seen.add("mail " + event.number() + " " + TransactionSynchronizationManager.isActualTransactionActive());
		}

		@InboxListener(name = "shipments", key = "#shipment.id")
		@Transactional
		void on(Shipment shipment) {
			seen.add(shipment.toString());
		}

	}

	static class Tenants implements ThreadLocalAccessor<String> {

		static final ThreadLocal<String> CURRENT = new ThreadLocal<>();

		@Override
		public Object key() {
			return "tenant";
		}

		@Override
		public String getValue() {
			return CURRENT.get();
		}

		@Override
		public void setValue(String tenant) {
			CURRENT.set(tenant);
		}

		@Override
		public void setValue() {
			CURRENT.remove();
		}

	}

}
