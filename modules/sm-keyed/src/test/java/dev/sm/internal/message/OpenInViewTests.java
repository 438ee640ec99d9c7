package dev.sm.internal.message;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;

import javax.sql.DataSource;

import dev.sm.internal.jdbc.JpaSessions;
import dev.sm.message.Inbox;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/** A request that has a JPA session, and no transaction. */
class OpenInViewTests {

	private final InboxFixture instance = new InboxFixture(Map.of(), OpenInViewTests::jpa);

	private final Inbox<String> inbox = this.instance.inboxes.atLeastOnce("mails", String.class, (mail) -> {
	});

	private final EntityManagerFactory factory = ((JpaTransactionManager) this.instance.transactions
		.getTransactionManager()).getEntityManagerFactory();

	private final EntityManager session = this.factory.createEntityManager();

	@BeforeEach
	void beginRequest() {
		TransactionSynchronizationManager.bindResource(this.factory, new EntityManagerHolder(this.session));
	}

	@AfterEach
	void endRequest() {
		TransactionSynchronizationManager.unbindResource(this.factory);
		this.session.close();
		this.factory.close();
		this.instance.close();
	}

	@Test
	void inboxLeavesNoConnectionWithTheRequest() {
		useInbox();
		assertThat(this.instance.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
		assertThat(JpaSessions.anyMayHoldConnection()).isFalse();
		assertThat(JpaSessions.anyMayHaveRead()).isFalse();
	}

	@Test
	void requestThatHasQueriedNeedsNoSecondConnection() throws SQLException {
		this.session.createNativeQuery("select 1").getSingleResult();
		assertThat(JpaSessions.anyMayHoldConnection()).isTrue();
		assertThat(JpaSessions.anyMayHaveRead()).isTrue();
		Connection lastOfThePool = this.instance.pool.getConnection();
		useInbox();
		lastOfThePool.close();
	}

	private void useInbox() {
		this.inbox.send("ada", "hello");
		this.inbox.schedule("ada", "later", Instant.EPOCH.plusSeconds(60));
		assertThat(this.inbox.cancel("ada")).isTrue();
		assertThat(this.inbox.retryNow("ada")).isFalse();
		assertThat(this.inbox.status("ada").waiting()).isOne();
	}

	private static JpaTransactionManager jpa(DataSource pool) {
		LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
		factory.setDataSource(pool);
		factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		factory.setManagedTypes(PersistenceManagedTypes.of());
		factory.afterPropertiesSet();
		return new JpaTransactionManager(factory.getObject());
	}

}
