package dev.sm.autoconfigure.test;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.autoconfigure.properties.CoordinationProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.cache.ShardedTemplate;
import dev.sm.cache.StaleEpochException;
import dev.sm.call.ShardKey;
import dev.sm.coordination.CoordinationStore;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.internal.coordination.jdbc.JdbcCoordinationStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import dev.sm.transaction.FencedTransactions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoSpyBean;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.verify;

/**
 * Tests of one application do not meet each other's contexts, which stay open.
 */
class SmContextCustomizerFactoryTests {

	private final List<TestContext> tests = new ArrayList<>();

	@AfterEach
	void close() {
		this.tests.forEach((test) -> test.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE));
	}

	private ConfigurableApplicationContext contextOf(Class<?> type) {
		TestContext test = new TestContextManager(type).getTestContext();
		this.tests.add(test);
		return (ConfigurableApplicationContext) test.getApplicationContext();
	}

	@Test
	@Tag("full")
	void eachContextHoldsAllShardsImmediatelyAndDoesNotFenceTheOthers() {
		ApplicationContext first = contextOf(First.class);
		assertThat(write(first, "shared")).isEqualTo(1);
		ApplicationContext second = contextOf(Second.class);
		verify(second.getBean(Devices.class)).add("seeded");
		assertThat(write(second, "shared")).isEqualTo(2);
		assertThat(contextOf(First.class)).isSameAs(first);
		new TransactionTemplate(first.getBean(JdbcTransactionManager.class)).executeWithoutResult((status) -> {
			assertThat(write(first, "shared")).isEqualTo(3);
			status.setRollbackOnly();
		});
		assertThat(write(first, "shared")).isEqualTo(3);
	}

	@Test
	@Tag("full")
	void pausedContextHoldsNothingAndGoesOnWithItsState() {
		ConfigurableApplicationContext context = contextOf(First.class);
		Notes notes = context.getBean(Notes.class);
		notes.append("small", "kept");
		Shard before = device(context);
		Devices devices = context.getBean(Devices.class);
		await().until(() -> devices.runs.get() > 0);
		context.pause();
		assertThat(before.held()).isFalse();
		int runs = devices.runs.get();
		Devices other = contextOf(Second.class).getBean(Devices.class);
		await().until(() -> other.runs.get() > 2);
		assertThat(devices.runs).hasValue(runs);
		contextOf(First.class);
		assertThat(notes.append("small", "!")).isEqualTo("kept!");
		assertThat(write(context, "paused")).isEqualTo(1);
		assertThatThrownBy(() -> context.getBean(ShardedTemplate.class).fencedBy(before).set("key", "late"))
			.isInstanceOf(StaleEpochException.class);
		await().until(() -> devices.runs.get() > runs);
	}

	@Test
	void contextCoordinatesLocallyUnlessItsTestSetsAStore() {
		assertThat(contextOf(First.class).getBean(CoordinationStore.class)).isInstanceOf(LocalCoordinationStore.class);
		assertThat(contextOf(Embedded.class).getBean(CoordinationStore.class))
			.isInstanceOf(JdbcCoordinationStore.class);
	}

	@Test
	void contextWithAPrefixOfItsTestKeepsTheNamesOfItsFences() {
		CoordinationProperties coordination = contextOf(Prefixed.class).getBean(SmProperties.class).coordination();
		assertThat(coordination.prefix()).isEqualTo("/chosen");
		assertThat(coordination.fenceSuffix()).isEmpty();
	}

	@Test
	@Tag("full")
	void stoppedContextStartsAgain() {
		ConfigurableApplicationContext context = contextOf(Second.class);
		context.stop();
		context.start();
		assertThat(write(context, "stopped")).isEqualTo(1);
		assertThat(context.getBean(ApplicationAvailability.class).getReadinessState())
			.isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
		Devices devices = context.getBean(Devices.class);
		devices.ids.add("later");
		await().until(() -> devices.added.contains("later"));
	}

	@Test
	@Tag("full")
	void handlerThatHangsFailsTheTest() {
		assertThatThrownBy(() -> contextOf(Hanging.class)).rootCause()
			.hasMessageContainingAll("shard '0' is", "sm.coordination.start-timeout");
	}

	@Test
	void onlyOneContextOfAHierarchyRunsSm() {
		new ApplicationContextRunner().withParent(contextOf(Plain.class))
			.withUserConfiguration(SmAutoConfiguration.class)
			.run((child) -> assertThat(child).getFailure().rootCause().hasMessageContaining("and its parent"));
	}

	@Test
	void registrarCannotSelectTheStore() {
		assertThatThrownBy(() -> contextOf(LateStore.class)).rootCause()
			.hasMessageContaining("'sm.coordination.type' jdbc, but it was local");
	}

	// https://github.com/spring-projects/spring-boot/issues/6897
	@Test
	void embeddedDatabaseLeavesADefaultPool() {
		ShardedTemplate template = contextOf(Embedded.class).getBean(ShardedTemplate.class);
		template.set("key", "value");
		assertThat(template.get("key", String.class)).isEqualTo("value");
	}

	private static Integer write(ApplicationContext context, String key) {
		assertThat(context.getBean(Devices.class).added).containsExactly("seeded");
		Shard shard = device(context);
		context.getBean(ShardedTemplate.class).fencedBy(shard).set("key", "value");
		KeyedState<Integer> counts = context.getBean(KeyedStates.class)
			.forService("devices")
			.durable(key, Integer.class);
		assertThat(context.getBean(ShardManager.class).held()).hasSize(8);
		return context.getBean(FencedTransactions.class)
			.call(shard, () -> CurrentShard.runFor(shard,
					() -> counts.update(shard.id(), (count) -> (count != null) ? count + 1 : 1)));
	}

	private static Shard device(ApplicationContext context) {
		return context.getBean(ShardManager.class).forService("devices").held("seeded").orElseThrow();
	}

	@SpringBootTest(classes = Application.class, webEnvironment = SpringBootTest.WebEnvironment.NONE,
			properties = { "sm.shards.count=8", "spring.config.import=classpath:own-prefix.properties",
					"sm.cache.pools.default.nodes.one.url=memory:contexts" })
	static class First {

	}

	@TestPropertySource(properties = { "sm.shards.refresh-interval=50ms", "sm.cache.pools.default.nodes.one.weight=7" })
	@MockitoSpyBean(types = Devices.class)
	static class Second extends First {

	}

	@SpringBootTest(classes = Notes.class, webEnvironment = SpringBootTest.WebEnvironment.NONE,
			properties = { "sm.shards.count=4", "spring.main.cloud-platform=kubernetes" })
	@ImportAutoConfiguration(SmAutoConfiguration.class)
	static class Plain {

	}

	@TestPropertySource(properties = "sm.coordination.prefix=/chosen")
	static class Prefixed extends Plain {

	}

	@Import(JdbcStore.class)
	static class LateStore extends Plain {

	}

	@TestPropertySource(properties = "sm.coordination.type=jdbc")
	@Import(TestDatabase.class)
	@ImportAutoConfiguration(SmTransactionAutoConfiguration.class)
	static class Embedded extends Plain {

	}

	static class TestDatabase {

		@Bean
		DataSource dataSource() {
			return new EmbeddedDatabaseBuilder().setType(EmbeddedDatabaseType.H2).generateUniqueName(true).build();
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	static class JdbcStore implements DynamicPropertyRegistrar {

		@Override
		public void accept(DynamicPropertyRegistry registry) {
			registry.add("sm.coordination.type", () -> "jdbc");
		}

	}

	static class Notes {

		private final KeyedState<String> state;

		Notes(KeyedStates states) {
			this.state = states.writeBehind("notes", String.class);
		}

		String append(@ShardKey String key, String text) {
			return this.state.update(key, (old) -> (old != null) ? old + text : text);
		}

	}

	@SpringBootTest(classes = Stuck.class, webEnvironment = SpringBootTest.WebEnvironment.NONE,
			properties = { "sm.shards.count=1", "sm.coordination.start-timeout=3s",
					"spring.lifecycle.timeout-per-shutdown-phase=200ms" })
	@ImportAutoConfiguration(SmAutoConfiguration.class)
	static class Hanging {

	}

	@SpringBootConfiguration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmAutoConfiguration.class, SmTransactionAutoConfiguration.class,
			SmCallsAutoConfiguration.class, AopAutoConfiguration.class,
			ApplicationAvailabilityAutoConfiguration.class })
	@Import({ Devices.class, Notes.class })
	static class Application {

		@Bean
		DataSource dataSource() {
			return new DriverManagerDataSource("jdbc:h2:mem:contexts;DB_CLOSE_DELAY=-1");
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

		@Bean
		ApplicationRunner seed(Devices devices) {
			return (arguments) -> devices.ids.add("seeded");
		}

	}

	@ShardHandler("devices")
	static class Devices {

		final List<String> ids = new CopyOnWriteArrayList<>();

		final Set<String> added = ConcurrentHashMap.newKeySet();

		final AtomicInteger runs = new AtomicInteger();

		@ShardIds
		List<String> ids() {
			return this.ids;
		}

		@OnShardAdd
		void add(String id) {
			this.added.add(id);
		}

		@ShardScheduled(fixedDelay = 20)
		void tick() {
			this.runs.incrementAndGet();
		}

	}

	@ShardHandler
	static class Stuck implements AutoCloseable {

		private final CountDownLatch closed = new CountDownLatch(1);

		@OnShardAdd
		void add() throws InterruptedException {
			this.closed.await();
		}

		@Override
		public void close() {
			this.closed.countDown();
		}

	}

}
