package dev.sm.internal.operations.diagnostics;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.coordination.CoordinationStore;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.call.Instances;
import dev.sm.internal.start.StartFailureException;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.assertj.core.api.AbstractStringAssert;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

/** Releases that rename their states, their inboxes or the application. */
class RenamesTests {

	/** Asserts that a startup is rejected, and returns the description and the action. */
	static AbstractStringAssert<?> assertRejected(Runnable start) {
		Throwable failure = catchThrowable(start::run);
		assertThat(failure).hasRootCauseInstanceOf(StartFailureException.class);
		StartFailureException cause = (StartFailureException) NestedExceptionUtils.getMostSpecificCause(failure);
		return assertThat(cause.getMessage() + " " + cause.getAction());
	}

	@Nested
	class H2 extends Contract {

		H2() {
			super("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1", "sa", "");
		}

	}

	@Nested
	@Tag("full")
	class PostgreSql extends Contract {

		PostgreSql() {
			super(DatabaseServerFixture.postgreSql());
		}

	}

	@Nested
	@Tag("full")
	class MariaDb extends Contract {

		MariaDb() {
			super(DatabaseServerFixture.mariaDb());
		}

	}

	/**
	 * Unless a test says otherwise, the store forgets all when the last instance stops.
	 */
	abstract static class Contract {

		private final Instances instances = new Instances();

		private final String prefix = "r" + UUID.randomUUID().toString().substring(0, 8) + "_";

		private final List<String> properties;

		private final JdbcTemplate jdbc;

		Contract(DatabaseServerFixture server) {
			this(server.url(), server.username(), server.password());
		}

		Contract(String url, String user, String password) {
			this.properties = List.of("url=" + url, "db-user=" + user, "password=" + password,
					"sm.coordination.type=local", "sm.jdbc.initialize-schema=always",
					"sm.jdbc.table-prefix=" + this.prefix);
			this.jdbc = new JdbcTemplate(new DriverManagerDataSource(url, user, password));
		}

		@AfterEach
		void close() {
			this.instances.close();
		}

		@Test
		void renamedStateIsRejectedAtEachAttemptUntilItIsRemovedOnPurpose() {
			fill("states=accounts");
			assertRejected(() -> start("states=wallets")).contains("state 'accounts'", "[wallets]", "sm.removed-names");
			assertRejected(() -> start("states=wallets")).contains("state 'accounts'");
			assertStarts("states=wallets", "sm.removed-names=accounts");
			assertStarts("states=wallets");
			assertThat(start("states=accounts").getBean(Shop.class).read("ada")).containsExactly("tea");
		}

		@Test
		void renamedWriteBehindStateIsRejectedDespiteLazyInitialization() {
			fill("counters=views");
			assertRejected(() -> this.instances.start("lazy", List.of(Database.class, OnlyState.class),
					with("spring.main.lazy-initialization=true")))
				.contains("state 'views'");
		}

		@Test
		void stateMayBeRemovedAndAnotherAddedInTheNextRelease() {
			fill("states=accounts,carts");
			assertStarts("states=accounts");
			assertStarts("states=accounts,orders");
		}

		@Test
		void inboxWithTimersIsNeitherRenamedNorRemovedUntilItIsEmpty() {
			fill("states=accounts", "inboxes=orders");
			assertRejected(() -> start("states=accounts", "inboxes=payments")).contains("inbox 'orders'");
			assertRejected(() -> start("states=accounts")).contains("inbox 'orders'", "no longer declares it");
			sql("delete from %smessage");
			assertStarts("states=accounts", "inboxes=payments");
		}

		@Test
		void emptyInboxIsNotRenamedWhileAnInstanceCanStillSendToIt() {
			ConfigurableApplicationContext old = start("inboxes=orders");
			CoordinationStore store = old.getBean(CoordinationStore.class);
			await().atMost(Duration.ofSeconds(30))
				.until(() -> !store.list(this.instances.prefix + "/shop/declared")
					.toCompletableFuture()
					.join()
					.entries()
					.isEmpty());
			assertRejected(() -> start("inboxes=payments")).contains("inbox 'orders'", "running instances");
		}

		@Test
		void rollbackAndRollForwardStartAlthoughEachLacksNamesWithRows() {
			assertStarts("states=carts", "inboxes=mails");
			fill("states=accounts", "inboxes=orders");
			fill("states=carts", "inboxes=mails");
			assertStarts("states=accounts", "inboxes=orders");
		}

		@Test
		void renameIsRejectedIfTheFormerReleaseHasRecordedNoNames() {
			fill("states=accounts,carts", "inboxes=orders");
			sql("delete from %skey");
			assertRejected(() -> start("states=wallets,carts", "inboxes=orders")).contains("state 'accounts'");
			assertRejected(() -> start("states=accounts,carts", "inboxes=payments")).contains("inbox 'orders'");
			assertRejected(() -> start("states=accounts,carts", "inboxes=orders", "spring.application.name=webshop"))
				.contains("sm.service=shop");
			assertStarts("states=carts");
		}

		@Test
		void renamedApplicationIsRejectedUntilItKeepsItsService() {
			fill("states=accounts", "spring.application.name=Shop");
			assertRejected(() -> start("states=accounts", "spring.application.name=webshop"))
				.contains("'sm.service=Shop'");
			assertRejected(() -> start("states=accounts", "spring.application.name=Shop", "sm.service=webshop"))
				.contains("'sm.service=Shop'");
			assertThat(
					start("states=accounts", "spring.application.name=webshop", "sm.service=Shop").getBean(Shop.class)
						.read("ada"))
				.containsExactly("tea");
		}

		@Test
		void stateUnderANameWithASpaceIsNotLeftBehind() {
			String quoted = "sm.service=\"shop \"";
			fill("states=accounts", quoted);
			assertRejected(() -> start("states=accounts")).contains(quoted);
			assertRejected(() -> start("states=accounts", "spring.application.name=shop ", "sm.service=shop "))
				.contains(quoted);
			assertThat(start("states=accounts", quoted).getBean(Shop.class).read("ada")).containsExactly("tea");
		}

		@Test
		void applicationThatGetsItsFirstNameIsRejected() {
			fill("inboxes=orders", "spring.application.name=");
			assertRejected(() -> start("inboxes=orders")).contains("'sm.service=application'");
		}

		@Test
		void secondApplicationStartsWithOtherNamesOrIfItSaysSo() {
			fill("states=accounts,carts");
			assertStarts("states=accounts,scores", "spring.application.name=games");
			assertStarts("states=accounts,carts", "spring.application.name=outlet", "sm.service=outlet");
			sql("delete from %skey");
			assertStarts("states=accounts,carts", "spring.application.name=outlet");
		}

		@Test
		void stateThatMovesToAnotherServiceIsRejected() {
			fill("states=accounts");
			assertRejected(() -> start("states=accounts", "state-service=bank", "sm.shards.services.bank.count=2"))
				.contains("state 'accounts' of service 'shop'");
		}

		@Test
		void eachProfileIsComparedWithItself() {
			fill("states=accounts", "spring.profiles.active=web");
			fill("states=reports", "spring.profiles.active=worker");
			assertStarts("states=accounts,carts", "spring.profiles.active=web");
			assertRejected(() -> start("states=exports", "spring.profiles.active=worker")).contains("state 'reports'");
		}

		@Test
		void instanceWithoutShardsMayLackNamesButNotRenameThem() {
			fill("inboxes=orders,mails");
			assertStarts("inboxes=orders,mails", "sm.participant.enabled=false");
			assertStarts("inboxes=orders", "sm.participant.enabled=false");
			assertRejected(() -> start("inboxes=payments", "sm.participant.enabled=false")).contains("inbox 'orders'");
		}

		@Test
		void stateThatIsDeclaredAfterStartupDoesNotCountAsRemoved() {
			try (ConfigurableApplicationContext old = start("states=accounts")) {
				Shop shop = old.getBean(Shop.class);
				shop.states().add(old.getBean(KeyedStates.class).durable("late", String.class));
				shop.fill("ada");
			}
			assertStarts("states=accounts,carts");
		}

		@Test
		void instancesOfOneReleaseStartConcurrentlyBesideTheJdbcStore() {
			fill("states=accounts", "sm.coordination.type=jdbc");
			sql("delete from %skey where revision = 0");
			// Spring Boot's logging does not survive concurrent starts of a
			// SpringApplication
			Runnable instance = () -> runner(Shop.class, "states=accounts,carts", "sm.coordination.type=jdbc")
				.run((context) -> assertThat(context).hasNotFailed());
			Stream.generate(() -> CompletableFuture.runAsync(instance, (task) -> new Thread(task).start()))
				.limit(3)
				.toList()
				.forEach(CompletableFuture::join);
			assertRejected(() -> start("states=wallets,carts", "sm.coordination.type=jdbc"))
				.contains("state 'accounts'");
		}

		@Test
		void applicationWithoutTheTableOfTheStoreStillStarts() {
			fill("states=accounts");
			sql("drop table %skey");
			assertStarts("states=accounts", "sm.jdbc.initialize-schema=never");
		}

		@Test
		void contextsOfTestsAreNeitherCheckedNorRecorded() {
			fill("states=accounts");
			runner(OnlyState.class)
				.withInitializer((context) -> context.getEnvironment()
					.getPropertySources()
					.addLast(new MapPropertySource("smTestDefaults", Map.of())))
				.run((context) -> assertThat(context).hasNotFailed());
			assertRejected(() -> start("states=visits")).contains("state 'accounts'");
		}

		/** Runs a release that gives each of its states and inboxes a row. */
		private void fill(String... properties) {
			try (ConfigurableApplicationContext context = start(properties)) {
				context.getBean(Shop.class).fill("ada");
			}
		}

		private void assertStarts(String... properties) {
			try (ConfigurableApplicationContext context = start(properties)) {
				assertThat(context.isRunning()).isTrue();
				if (!List.of(properties).contains("sm.participant.enabled=false")) {
					Instances.awaitEven(context);
				}
			}
		}

		@Test
		void aRenamedFieldStopsTheStartup() {
			try (ConfigurableApplicationContext first = this.instances.start("first",
					List.of(Database.class, Wallets.class), with())) {
				first.getBean(Wallets.class).open("ada");
			}
			assertRejected(() -> this.instances.start("next", List.of(Database.class, RenamedWallets.class), with()))
				.contains("@JsonProperty(\"balance\")");
		}

		private ConfigurableApplicationContext start(String... properties) {
			return this.instances.start(UUID.randomUUID().toString(), List.of(Database.class, Shop.class),
					with(properties));
		}

		private ApplicationContextRunner runner(Class<?> bean, String... properties) {
			return new ApplicationContextRunner().withUserConfiguration(Database.class, bean)
				.withPropertyValues("spring.application.name=shop")
				.withPropertyValues(with(properties));
		}

		private String[] with(String... properties) {
			return Stream.concat(this.properties.stream(), Stream.of(properties)).toArray(String[]::new);
		}

		private void sql(String statement) {
			this.jdbc.execute(statement.formatted(this.prefix));
		}

	}

	/**
	 * The pool does not commit by itself, so a record that sm fails to commit is lost.
	 */
	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmTransactionAutoConfiguration.class })
	static class Database {

		@Bean
		HikariDataSource dataSource(@Value("${url}") String url, @Value("${db-user}") String user,
				@Value("${password}") String password) {
			HikariDataSource dataSource = new HikariDataSource();
			dataSource.setJdbcUrl(url);
			dataSource.setUsername(user);
			dataSource.setPassword(password);
			dataSource.setAutoCommit(false);
			dataSource.setMinimumIdle(1);
			return dataSource;
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	static class Shop {

		private final List<KeyedState<String>> states = new ArrayList<>();

		private final List<Inbox<String>> inboxes = new ArrayList<>();

		Shop(KeyedStates own, Inboxes inboxes, @Value("${states:}") String[] durable,
				@Value("${counters:}") String[] writeBehind, @Value("${inboxes:}") String[] inboxNames,
				@Value("${state-service:}") String service) {
			KeyedStates states = service.isEmpty() ? own : own.forService(service);
			Stream.of(durable).forEach((name) -> this.states.add(states.durable(name, String.class)));
			Stream.of(writeBehind).forEach((name) -> this.states.add(states.writeBehind(name, String.class)));
			Stream.of(inboxNames)
				.forEach((name) -> this.inboxes.add(inboxes.transactional(name, String.class, Delivery::key)));
		}

		List<KeyedState<String>> states() {
			return this.states;
		}

		void fill(@ShardKey String user) {
			this.states.forEach((state) -> state.update(user, (none) -> "tea"));
			this.inboxes.forEach((inbox) -> inbox.schedule(user, "tea", Instant.now().plus(Duration.ofDays(1))));
		}

		List<String> read(@ShardKey String user) {
			return this.states.stream().map((state) -> String.valueOf(state.get(user))).toList();
		}

	}

	static class Wallets {

		private final KeyedState<Wallet> wallets;

		Wallets(KeyedStates states) {
			this.wallets = states.durable("wallets", Wallet.class);
		}

		void open(@ShardKey String user) {
			this.wallets.update(user, (none) -> new Wallet(100));
		}

		record Wallet(long balance) {
		}

	}

	static class RenamedWallets {

		RenamedWallets(KeyedStates states) {
			states.durable("wallets", Wallet.class);
		}

		record Wallet(long cents) {
		}

	}

	static class OnlyState {

		OnlyState(KeyedStates states) {
			states.writeBehind("visits", String.class);
		}

	}

}
