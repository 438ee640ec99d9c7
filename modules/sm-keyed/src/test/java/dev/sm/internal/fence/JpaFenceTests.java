package dev.sm.internal.fence;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.schema.Schema;
import dev.sm.json.ValueMapper;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PostUpdate;
import org.h2.jdbcx.JdbcDataSource;
import org.hibernate.FlushMode;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.NestedTransactionNotSupportedException;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Fenced transactions with Hibernate. A former owner still believes that it holds its
 * shard.
 */
@Tag("full")
class JpaFenceTests {

	private static final JdbcDataSource database = new JdbcDataSource();

	private static EntityManagerFactory factory;

	private final JdbcTemplate jdbc = new JdbcTemplate(database);

	private final EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(factory);

	private final JpaTransactionManager manager = new JpaTransactionManager(factory);

	private final JdbcFencedTransactions fenced = new JdbcFencedTransactions(List.of(this.manager), null,
			new Schema("sm_", null), Duration.ofSeconds(5));

	private final Shard shard = new LosableShard("7", 5);

	@BeforeAll
	static void start() {
		database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
		LocalContainerEntityManagerFactoryBean bean = new LocalContainerEntityManagerFactoryBean();
		bean.setDataSource(database);
		bean.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		bean.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName()));
		bean.afterPropertiesSet();
		factory = bean.getObject();
	}

	@AfterAll
	static void stop() {
		factory.close();
	}

	@BeforeEach
	void own() {
		this.jdbc.execute("create table account (id int primary key, balance int check balance >= 0)");
		this.jdbc.update("insert into account values (1, 10)");
		this.fenced.raise(this.shard, List::of);
	}

	@AfterEach
	void clean() {
		if (TransactionSynchronizationManager.unbindResourceIfPossible(factory) instanceof EntityManagerHolder view) {
			view.getEntityManager().close();
		}
		this.jdbc.execute("drop all objects");
	}

	@ParameterizedTest
	@EnumSource
	void commitsForTheOwner(Way way) {
		fence(way, this::write);
		assertThat(balances()).containsExactly(11, 20, 30);
	}

	@ParameterizedTest
	@EnumSource
	void rollsBackFlushedAndPendingWritesOfAFormerOwner(Way way) {
		assertRefused(way, () -> {
			write();
			takeOver();
		});
	}

	@Test
	void idleSessionThatHasLostItsConnectionFailsAsAStatementWould() {
		openView().doWork(Connection::close);
		assertThatExceptionOfType(DataAccessException.class)
			.isThrownBy(() -> this.fenced.transactions().inIdleSession(() -> true))
			.withCauseInstanceOf(CannotCreateTransactionException.class);
	}

	/**
	 * If the flush came after the check, the next owner would wait for its lock in vain.
	 */
	@ParameterizedTest
	@EnumSource
	void flushesBeforeItChecks(Way way) {
		assertRefused(way, () -> change(11).afterUpdate = this::takeOver);
	}

	@ParameterizedTest
	@EnumSource
	void failingFlushRollsBackWithSpringsException(Way way) {
		assertThatExceptionOfType(DataIntegrityViolationException.class).isThrownBy(() -> fence(way, () -> {
			write();
			change(-1);
		}));
		assertThat(balances()).containsExactly(10);
	}

	@ParameterizedTest
	@EnumSource
	void coversAnEarlierChangeInAnOpenView(Way way) {
		openView();
		change(11);
		assertRefused(way, this::takeOver);
	}

	@ParameterizedTest
	@EnumSource
	void commitsAnEarlierChangeInAnOpenView(Way way) {
		Session view = openView();
		view.setHibernateFlushMode(FlushMode.COMMIT);
		change(11);
		fence(way, () -> assertThat(balances()).containsExactly(10));
		assertThat(balances()).containsExactly(11);
		assertThat(view.getHibernateFlushMode()).isEqualTo(FlushMode.COMMIT);
	}

	@Test
	void keepsTheEntitiesOfAnOpenViewWhenItCreatesItsTable() {
		this.jdbc.execute("drop table sm_shard_epoch");
		openView();
		change(11);
		this.fenced.run(this.shard, () -> assertThat(balances()).containsExactly(10));
		assertThat(balances()).containsExactly(11);
	}

	@Test
	void springRefusesANestedTransaction() {
		TransactionTemplate nested = new TransactionTemplate(this.manager);
		nested.setPropagationBehavior(TransactionTemplate.PROPAGATION_NESTED);
		assertThatExceptionOfType(NestedTransactionNotSupportedException.class)
			.isThrownBy(() -> this.fenced.run(this.shard, () -> nested.executeWithoutResult((status) -> write())));
	}

	/** See https://github.com/jhipster/generator-jhipster/issues/24550. */
	@Test
	void aProxyIsNoValue() {
		Account proxy = openView().getReference(Account.class, 1);
		JsonMapper mapper = ValueMapper.builder().build();
		assertThat(mapper.writeValueAsString(Hibernate.unproxy(proxy))).contains("10");
		for (Object value : List.of(proxy, new Account[] { proxy }, Map.of("a", List.of(proxy)))) {
			assertThatException().isThrownBy(() -> mapper.writeValueAsString(value))
				.withMessageContaining("is a proxy");
		}
	}

	private void assertRefused(Way way, Runnable work) {
		assertThatExceptionOfType(ShardNotHeldException.class).isThrownBy(() -> fence(way, work));
		assertThat(balances()).containsExactly(10);
	}

	private void fence(Way way, Runnable work) {
		if (way == Way.RUN) {
			this.fenced.run(this.shard, work);
			return;
		}
		ProxyFactory proxy = new ProxyFactory(new Service());
		proxy.addAdvice(new TransactionInterceptor((TransactionManager) this.manager,
				new AnnotationTransactionAttributeSource()));
		((Service) proxy.getProxy()).perform(() -> {
			this.fenced.join(this.shard);
			work.run();
		});
	}

	/** Writes one row that is flushed, one by JDBC, and one that is pending. */
	private void write() {
		Account account = new Account();
		account.id = 2;
		account.balance = 20;
		this.entities.persist(account);
		this.entities.flush();
		this.jdbc.update("insert into account values (3, 30)");
		change(11);
	}

	private Account change(int balance) {
		Account account = this.entities.find(Account.class, 1);
		account.balance = balance;
		return account;
	}

	private void takeOver() {
		CompletableFuture.runAsync(() -> this.fenced.raise(new LosableShard("7", 6), List::of)).join();
	}

	/** What {@code spring.jpa.open-in-view} does for a request. */
	private static Session openView() {
		EntityManager view = factory.createEntityManager();
		TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(view));
		return view.unwrap(Session.class);
	}

	private List<Integer> balances() {
		return this.jdbc.queryForList("select balance from account order by id", Integer.class);
	}

	enum Way {

		RUN, JOIN

	}

	static class Service {

		@Transactional
		public void perform(Runnable work) {
			work.run();
		}

	}

	@Entity(name = "account")
	static class Account {

		@Id
		int id;

		int balance;

		transient Runnable afterUpdate;

		@PostUpdate
		void updated() {
			if (this.afterUpdate != null) {
				this.afterUpdate.run();
			}
		}

	}

}
