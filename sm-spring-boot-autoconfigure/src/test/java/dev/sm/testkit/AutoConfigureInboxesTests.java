package dev.sm.testkit;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.internal.state.StateRuntime;
import dev.sm.message.Inbox;
import dev.sm.message.InboxListener;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.testkit.AutoConfigureInboxes;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.transaction.TestTransaction;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doThrow;
import static org.mockito.Mockito.only;
import static org.mockito.Mockito.timeout;
import static org.mockito.Mockito.times;
import static org.mockito.Mockito.verify;

/** The context is a slice: only the annotation brings sm. */
@SpringBootTest(classes = { AutoConfigureInboxesTests.Database.class, AutoConfigureInboxesTests.Shop.class },
		properties = { "spring.application.name=shop", "sm.shards.count=4" },
		webEnvironment = SpringBootTest.WebEnvironment.NONE)
@AutoConfigureInboxes
class AutoConfigureInboxesTests {

	@Autowired
	Shop shop;

	@Autowired
	JdbcTemplate jdbc;

	@Autowired
	TransactionTemplate transactions;

	@Autowired
	ApplicationEventPublisher events;

	@MockitoBean
	Consumer<String> mailer;

	@Nested
	class WithCommits extends Contract {

		@Test
		void templateThatIsNoBeanWaitsToo() {
			new TransactionTemplate(transactions.getTransactionManager())
				.executeWithoutResult((status) -> shop.place(this.order));
			verify(mailer).accept("1 row, 1 visit");
		}

		@RepeatedTest(2)
		void rowsOfOthersStay(RepetitionInfo repetition) {
			if (repetition.getCurrentRepetition() == 1) {
				shop.reminders().schedule("foreign", "later", Instant.now().plusSeconds(3600));
				jdbc.update("update sm_message set service = 'shop'");
			}
			else {
				assertThat(jdbc.update("delete from sm_message")).isOne();
			}
		}

		/** The listener might need the key's next object, which waits for this close. */
		@Test
		void closeOfAStaleLiveObjectDoesNotWaitForItsListener(@Autowired StateRuntime states) {
			CompletableFuture<Boolean> closed = new CompletableFuture<>();
			doAnswer((call) -> closed.join()).when(mailer).accept("closed");
			shop.openCart(this.order, () -> {
				shop.reminders().send(this.order, "closed");
				closed.complete(true);
			});
			states.reload("shop", "visits");
			assertThat(closed).succeedsWithin(Duration.ofSeconds(9));
			verify(mailer, timeout(30_000)).accept("closed");
		}

		@Test
		void timerFiresByTheRealTime() {
			shop.reminders().schedule(this.order, "soon", Instant.now().plusMillis(50));
			verify(mailer, timeout(30_000)).accept("soon");
		}

	}

	@Nested
	@Transactional
	class InTheTransactionOfATest extends Contract {

		@Test
		void workOfAListenerIsRolledBackWithTheTest() {
			shop.place(this.order);
			TestTransaction.end();
			shop.place(this.order);
			verify(mailer, times(2)).accept("1 row, 1 visit");
		}

	}

	abstract class Contract {

		final String order = UUID.randomUUID().toString();

		@Test
		void listenersHaveRunWhenThePublisherReturnsAndSeeAllItsWrites() {
			shop.place(this.order);
			verify(mailer).accept("1 row, 1 visit");
		}

		@Test
		void listenerWithANewTransactionGetsItsEventOnce() {
			events.publishEvent(new Shipped(this.order));
			verify(mailer).accept("shipped");
			assertThat(rows()).isZero();
		}

		@Test
		void singleSendIsDeliveredImmediately() {
			events.publishEvent(new Mail("hello"));
			verify(mailer).accept("hello");
		}

		@Test
		void eventOfAPublisherThatRollsBackNeverArrives() {
			transactions.executeWithoutResult((status) -> {
				events.publishEvent(new Placed(this.order));
				status.setRollbackOnly();
			});
			assertThatIllegalStateException().isThrownBy(() -> shop.fail(this.order));
			shop.place(this.order);
			verify(mailer, only()).accept("1 row, 1 visit");
		}

		@RepeatedTest(2)
		void neitherAFailedMessageNorATimerReachesTheNextTest() {
			assertThat(rows()).isZero();
			doThrow(new IllegalStateException("no mail server")).when(mailer).accept("hello");
			events.publishEvent(new Mail("hello"));
			shop.reminders().schedule(this.order, "later", Instant.now().plusSeconds(3600));
			assertThat(rows()).isEqualTo(2);
		}

		private int rows() {
			return jdbc.queryForObject("select count(*) from sm_message", Integer.class);
		}

	}

	record Placed(String order) {
	}

	record Shipped(String order) {
	}

	record Mail(String text) {
	}

	static class Shop {

		private final JdbcTemplate jdbc;

		private final ApplicationEventPublisher events;

		private final Consumer<String> mailer;

		private final KeyedState<Integer> visits;

		private final Inbox<String> reminders;

		private final Inbox<String> openings;

		private volatile AutoCloseable cart;

		Shop(JdbcTemplate jdbc, ApplicationEventPublisher events, Consumer<String> mailer, KeyedStates states,
				Inboxes inboxes) {
			this.jdbc = jdbc;
			this.events = events;
			this.mailer = mailer;
			this.visits = states.durable("visits", Integer.class);
			this.reminders = inboxes.atLeastOnce("reminders", String.class, (due) -> mailer.accept(due.message()));
			KeyedObjects<AutoCloseable> carts = states.live("carts", (key) -> this.cart, Duration.ofHours(1));
			this.openings = inboxes.atLeastOnce("openings", String.class,
					(open) -> carts.invoke(open.key(), (cart) -> true));
			jdbc.execute("create table orders (id varchar(40))");
		}

		Inbox<String> reminders() {
			return this.reminders;
		}

		void openCart(String key, AutoCloseable onClose) {
			this.cart = onClose;
			this.openings.send(key, "open");
		}

		@Transactional
		void place(String order) {
			this.events.publishEvent(new Placed(order));
			this.jdbc.update("insert into orders values (?)", order);
		}

		@Transactional
		void fail(String order) {
			this.events.publishEvent(new Placed(order));
			throw new IllegalStateException("declined");
		}

		@InboxListener(name = "orders", key = "#event.order")
		@Transactional
		void on(Placed event) {
			int rows = this.jdbc.queryForObject("select count(*) from orders where id = ?", Integer.class,
					event.order());
			int visits = this.visits.update(event.order(), (old) -> (old != null) ? old + 1 : 1);
			this.events.publishEvent(new Mail(rows + " row, " + visits + " visit"));
		}

		@InboxListener(name = "orders", key = "#event.order")
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		void on(Shipped event) {
			this.mailer.accept("shipped");
		}

		@InboxListener(name = "mails", transactional = false)
		void on(Mail mail) {
			this.mailer.accept(mail.text());
		}

	}

	@EnableTransactionManagement
	static class Database {

		@Bean
		HikariDataSource dataSource() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
			return pool;
		}

		@Bean
		JdbcTemplate jdbc(DataSource dataSource) {
			return new JdbcTemplate(dataSource);
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource, List<TransactionExecutionListener> listeners) {
			JdbcTransactionManager manager = new JdbcTransactionManager(dataSource);
			// as Boot's auto-configuration does
			listeners.forEach(manager::addListener);
			return manager;
		}

		@Bean
		TransactionTemplate transactions(JdbcTransactionManager manager) {
			return new TransactionTemplate(manager);
		}

	}

}
