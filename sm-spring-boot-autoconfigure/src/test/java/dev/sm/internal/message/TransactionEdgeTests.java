package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.message.JpaFixture.Notes;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.message.Inbox;
import dev.sm.message.InboxListener;
import dev.sm.message.Inboxes;
import io.micrometer.context.ThreadLocalAccessor;
import jakarta.persistence.EntityManagerFactory;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.PostCommitInsertEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.persister.entity.EntityPersister;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.awaitility.Awaitility.await;

/** What sm does just before and after the transactions of an application with JPA. */
class TransactionEdgeTests {

	@Nested
	@Tag("full")
	class PostgreSql extends Contract {

		@Override
		DatabaseServerFixture server() {
			return DatabaseServerFixture.postgreSql();
		}

		@Test
		void listenerThatCatchesAFailedStatementIsToldSo() {
			this.listeners.body = (text) -> assertThatRuntimeException()
				.isThrownBy(() -> this.application.jdbc.execute("select 1 / 0"));
			this.application.inTransaction(() -> this.listeners.single.send("key", "duplicate"));
			JpaFixture.eventually()
				.untilAsserted(() -> assertThat(this.listeners.single.status("key").lastError())
					.contains("has caught the failure"));
			this.listeners.body = (text) -> {
			};
			received();
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends Contract {

		@Override
		DatabaseServerFixture server() {
			return DatabaseServerFixture.mariaDb();
		}

		@ParameterizedTest
		@CsvSource({ "SINGLE, true", "BATCHED, false", "ANNOTATED, false" })
		void messageThatAFailoverBringsBackIsNotOvertaken(Way way, boolean monitorNoticesFirst) {
			JdbcTemplate jdbc = this.application.jdbc;
			AtomicInteger order = new AtomicInteger(10);
			this.listeners.body = (text) -> this.notes.add(this.key, order.incrementAndGet() + " " + text);
			CompletableFuture<Boolean> sent = new CompletableFuture<>();
			CompletableFuture<Boolean> failedOver = new CompletableFuture<>();
			this.listeners.beforeNextBegin.set(() -> {
				sent.join();
				// MariaDB's identity is the second of its start, so two must not share
				// one
				long second = Instant.now().getEpochSecond();
				await().until(() -> Instant.now().getEpochSecond() > second);
				server().restart();
				this.application.context.getBean(HikariDataSource.class).getHikariPoolMXBean().softEvictConnections();
				elsewhere(() -> jdbc.update("update jpa_message set service = 'shop'"));
				waitForAConnection();
				if (monitorNoticesFirst) {
					checkDatabase();
				}
				failedOver.complete(true);
			});
			this.application.inTransaction(() -> {
				send(way, "first");
				jdbc.update("update jpa_message set service = 'replica'");
				send(way, "second");
				send(way, "third");
			});
			sent.complete(true);
			assertThat(failedOver).succeedsWithin(Duration.ofMinutes(2));
			received();
			assertThat(this.application.notes(this.key)).map((note) -> note.replaceAll(".* ", ""))
				.containsExactly("first", "second", "third");
		}

	}

	@TestInstance(TestInstance.Lifecycle.PER_CLASS)
	abstract static class Contract {

		JpaFixture application;

		Listeners listeners;

		Notes notes;

		String key;

		abstract DatabaseServerFixture server();

		@BeforeAll
		void start() {
			this.application = new JpaFixture(server(), Listeners.class, Annotated.class);
			this.listeners = this.application.context.getBean(Listeners.class);
			this.notes = this.application.context.getBean(Notes.class);
			this.application.context.getBean(JpaTransactionManager.class).addListener(this.listeners);
		}

		@BeforeEach
		void reset() {
			this.key = UUID.randomUUID().toString();
			this.application.deleteMessages();
			this.listeners.received.clear();
			this.listeners.body = (text) -> {
			};
		}

		@AfterAll
		void stop() {
			this.application.close();
		}

		@Test
		void hibernatesListenersSendWithTheCommitOrAfterIt() {
			EventListenerRegistry registry = this.application.context.getBean(EntityManagerFactory.class)
				.unwrap(SessionFactoryImplementor.class)
				.getEventListenerRegistry();
			registry.appendListeners(org.hibernate.event.spi.EventType.POST_INSERT,
					new Announcer(this.listeners.mails, "flushed "));
			registry.appendListeners(org.hibernate.event.spi.EventType.POST_COMMIT_INSERT,
					new Announcer(this.listeners.mails, "committed "));
			assertThatRuntimeException().isThrownBy(() -> this.application.inTransaction(() -> {
				this.notes.add("news", "draft");
				this.notes.add("other", "too long".repeat(100));
			}));
			this.application.inTransaction(() -> this.notes.add("news", "article"));
			assertThat(received()).containsExactly("failed draft", "flushed article", "committed article");
		}

		@Test
		void transactionalServiceSendsAfterAReadOnlyTransaction() {
			Runnable send = () -> this.application.inTransaction(() -> this.listeners.mails.send(this.key, "viewed"));
			this.application.inTransaction(true, () -> {
				this.application.notes(this.key);
				TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
					@Override
					public void afterCompletion(int status) {
						send.run();
						send.run();
					}
				});
			});
			assertThat(received()).containsExactly("viewed", "viewed");
		}

		@Test
		void timerSetsItselfAgainWithoutATenant() {
			this.listeners.body = (text) -> {
				if (text.equals("first")) {
					this.listeners.mails.schedule(this.key, "second", Instant.EPOCH);
				}
			};
			this.listeners.mails.schedule(this.key, "first", Instant.EPOCH);
			assertThat(received()).containsExactly("first", "second");
		}

		@ParameterizedTest
		@CsvSource({ "SINGLE, 1", "SINGLE, 70000", "BATCHED, 1", "ANNOTATED, 1", "ANNOTATED, 70000" })
		void listenerSeesWhatHasCommittedBeforeItsFirstRead(Way way, int length) {
			this.listeners.beforeNextBegin.set(Contract::waitForAConnection);
			List<String> seen = new CopyOnWriteArrayList<>();
			this.listeners.body = (text) -> {
				elsewhere(() -> this.notes.add(this.key, "booked"));
				seen.addAll(this.application.notes(this.key));
			};
			this.application.inTransaction(() -> send(way, "x".repeat(length)));
			assertThat(received()).hasSize(1);
			assertThat(seen).containsExactly("publisher: booked");
		}

		@Test
		void overlappingSenderRollsNoListenerBack() {
			CompletableFuture<Boolean> committed = new CompletableFuture<>();
			// as the monitor would within seconds, after another test has restarted the
			// server
			checkDatabase();
			this.listeners.beforeNextBegin.set(Contract::waitForAConnection);
			this.listeners.body = (text) -> committed.join();
			this.application.inTransaction(() -> {
				send(Way.ANNOTATED, "began first");
				elsewhere(() -> send(Way.ANNOTATED, "committed first"));
				JpaFixture.eventually().until(() -> !this.listeners.received.isEmpty());
			});
			committed.complete(true);
			assertThat(received()).containsExactly("committed first", "began first");
		}

		/** Registering a cache makes the monitor check immediately. */
		void checkDatabase() {
			this.application.context.getBean(DatabaseMonitor.class).watch(() -> {
			});
		}

		/** Takes so long that sm no longer trusts the rows that it has read. */
		static void waitForAConnection() {
			await().pollDelay(Duration.ofMillis(250)).until(() -> true);
		}

		void send(Way way, String text) {
			switch (way) {
				case SINGLE -> this.listeners.single.send(this.key, text);
				case BATCHED -> this.listeners.batched.send(this.key, text);
				case ANNOTATED -> this.application.context.publishEvent(new Wanted(this.key, text));
			}
		}

		void elsewhere(Runnable work) {
			CompletableFuture.runAsync(() -> this.application.inTransaction(work), (task) -> new Thread(task).start())
				.join();
		}

		List<String> received() {
			JpaFixture.eventually().until(() -> this.application.messages("true") == 0);
			return this.listeners.received;
		}

	}

	enum Way {

		SINGLE, BATCHED, ANNOTATED

	}

	record Wanted(String key, String text) {
	}

	static class Listeners implements TransactionExecutionListener {

		final List<String> received = new CopyOnWriteArrayList<>();

		/** Runs once, before the next transaction of a listener. */
		final AtomicReference<Runnable> beforeNextBegin = new AtomicReference<>();

		final Inbox<String> mails;

		final Inbox<String> single;

		final Inbox<String> batched;

		volatile Consumer<String> body;

		Listeners(Inboxes inboxes) {
			this.mails = inboxes.atLeastOnce("mails", String.class, (one) -> handle(one.message()));
			this.single = inboxes.transactional("single", String.class, (one) -> handle(one.message()));
			this.batched = inboxes.batched("batched", String.class,
					(all) -> all.forEach((one) -> handle(one.message())));
		}

		@Bean
		static ThreadLocalAccessor<String> tenants() {
			return new InboxListenerTests.Tenants();
		}

		void handle(String text) {
			this.received.add(text);
			this.body.accept(text);
		}

		@Override
		public void beforeBegin(TransactionExecution transaction) {
			Runnable task = (CurrentShard.get() != null) ? this.beforeNextBegin.getAndSet(null) : null;
			if (task != null) {
				task.run();
			}
		}

	}

	static class Annotated {

		@Autowired
		Listeners listeners;

		@InboxListener(name = "annotated", key = "#event.key")
		@Transactional
		void on(Wanted event) {
			this.listeners.handle(event.text());
		}

	}

	/** Sends a message for each note on the subject "news". */
	record Announcer(Inbox<String> inbox, String prefix) implements PostCommitInsertEventListener {

		@Override
		public void onPostInsert(PostInsertEvent event) {
			announce(this.prefix, event);
		}

		@Override
		public void onPostInsertCommitFailed(PostInsertEvent event) {
			announce("failed ", event);
		}

		private void announce(String prefix, PostInsertEvent event) {
			if (event.getEntity() instanceof JpaFixture.Note note && note.subject.equals("news")) {
				this.inbox.send("news", prefix + note.line);
			}
		}

		@Override
		public boolean requiresPostCommitHandling(EntityPersister persister) {
			return true;
		}

	}

}
