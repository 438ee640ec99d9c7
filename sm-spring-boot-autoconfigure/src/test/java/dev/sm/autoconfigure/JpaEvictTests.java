package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

import dev.sm.cache.ShardedTemplate;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.bootstrap.Pools;
import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PostUpdate;
import jakarta.persistence.Transient;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Evictions in a transaction whose changes are written only at its commit. */
@Tag("full")
class JpaEvictTests {

	@AutoClose
	private final Pools pools = TestPools.open(TestPools.memory(1));

	private final ShardedTemplate cache = this.pools.get("p");

	@AutoClose("destroy")
	private final LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();

	private EntityManager entities;

	private TransactionTemplate transactions;

	@BeforeEach
	void createPrice() {
		this.factory
			.setDataSource(new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1"));
		this.factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		this.factory.setManagedTypes(PersistenceManagedTypes.of(Price.class.getName()));
		this.factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create"));
		this.factory.afterPropertiesSet();
		this.entities = SharedEntityManagerCreator.createSharedEntityManager(this.factory.getObject());
		this.transactions = new TransactionTemplate(new JpaTransactionManager(this.factory.getObject()));
		this.transactions.executeWithoutResult((status) -> this.entities.persist(new Price()));
	}

	@Test
	void nobodyElseSeesAChangeWhoseFlushFails() {
		assertThatExceptionOfType(DataIntegrityViolationException.class)
			.isThrownBy(() -> this.transactions.executeWithoutResult((status) -> {
				this.entities.find(Price.class, 1).amount = "too long";
				this.cache.evict("price");
				assertThat(load()).isEqualTo("too long");
				assertThat(loadElsewhere()).isEqualTo("old");
				assertThat(load()).isEqualTo("too long");
			}));
		assertThat(load()).isEqualTo("old");
	}

	@Test
	void evictionInTheLastFlushIsRepeatedAfterTheCommit() {
		this.transactions.executeWithoutResult((status) -> {
			Price price = this.entities.find(Price.class, 1);
			price.amount = "new";
			price.onUpdate = () -> {
				this.cache.evict("price");
				assertThat(loadElsewhere()).isEqualTo("old");
			};
		});
		assertThat(load()).isEqualTo("new");
	}

	private String loadElsewhere() {
		return CompletableFuture.supplyAsync(this::load).join();
	}

	private String load() {
		return this.cache.getOrLoad("price", String.class, Duration.ofHours(1),
				() -> this.entities.find(Price.class, 1).amount);
	}

	@Entity(name = "evicted_price")
	static class Price {

		@Id
		int id = 1;

		@Column(length = 3)
		String amount = "old";

		@Transient
		Runnable onUpdate;

		@PostUpdate
		void updated() {
			this.onUpdate.run();
		}

	}

}
