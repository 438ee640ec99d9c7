package dev.sm.autoconfigure.backplane;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmCallsAutoConfiguration;
import dev.sm.internal.backplane.cache.CoherentCaches;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.support.OpenEntityManagerInViewInterceptor;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/** A request with open-in-view, whose key another thread evicts before it loads it. */
class SessionConnectionInterceptorTests {

	private static EntityManagerFactory factory;

	@BeforeAll
	static void startJpa() {
		LocalContainerEntityManagerFactoryBean bean = new LocalContainerEntityManagerFactoryBean();
		bean.setDataSource(new DriverManagerDataSource("jdbc:h2:mem:"));
		bean.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		bean.setManagedTypes(PersistenceManagedTypes.of(Item.class.getName()));
		bean.afterPropertiesSet();
		factory = bean.getObject();
	}

	@AfterAll
	static void stopJpa() {
		factory.close();
	}

	@Test
	void loadIsKeptIfTheRequestGotItsConnectionAfterTheEviction() {
		assertKept(true, (session, eviction) -> {
			eviction.run();
			query(session);
		});
	}

	@Test
	void loadIsNotKeptIfTheRequestHadItsConnectionBeforeTheEviction() {
		assertKept(false, (session, eviction) -> {
			query(session);
			eviction.run();
			query(session);
		});
	}

	@Test
	void loadIsNotKeptIfTheRequestHadAnEntityBeforeItsConnection() {
		assertKept(false, (session, eviction) -> {
			session.persist(new Item());
			eviction.run();
			query(session);
		});
	}

	@Test
	void loadIsNotKeptIfTheRequestHasAnEntityAndNoConnection() {
		assertKept(false, (session, eviction) -> {
			session.persist(new Item());
			eviction.run();
		});
	}

	@Test
	void loadIsNotKeptIfTheRequestHadReadAnotherDatabaseBeforeTheEviction() {
		try (EntityManager other = factory.createEntityManager()) {
			TransactionSynchronizationManager.bindResource("other factory", new EntityManagerHolder(other));
			assertKept(false, (session, eviction) -> {
				query(other);
				eviction.run();
				query(session);
			});
		}
		finally {
			TransactionSynchronizationManager.unbindResource("other factory");
		}
	}

	private static void query(EntityManager session) {
		session.createNativeQuery("select 1").getSingleResult();
	}

	private static void assertKept(boolean kept, BiConsumer<EntityManager, Runnable> request) {
		OpenEntityManagerInViewInterceptor openInView = new OpenEntityManagerInViewInterceptor();
		openInView.setEntityManagerFactory(factory);
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmCallsAutoConfiguration.class,
					SmBackplaneAutoConfiguration.class))
			.withBean(OpenEntityManagerInViewInterceptor.class, () -> openInView)
			.withBean(CaffeineCacheManager.class)
			.withPropertyValues("spring.application.name=" + UUID.randomUUID(), "sm.coordination.type=local",
					"sm.peers.port=-1", "sm.backplane.caches.names=prices")
			.run((context) -> {
				Cache cache = context.getBean(CacheManager.class).getCache("prices");
				context.getBean(CoherentCaches.class).onRequestBegin();
				try (EntityManager session = factory.createEntityManager()) {
					TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(session));
					context.getBean(SessionConnectionInterceptor.class)
						.preHandle(new MockHttpServletRequest(), new MockHttpServletResponse(), "handler");
					request.accept(session, () -> CompletableFuture.runAsync(() -> cache.evict("k")).join());
					cache.get("k", () -> "first");
					assertThat(cache.get("k", () -> "second")).isEqualTo(kept ? "first" : "second");
				}
				finally {
					TransactionSynchronizationManager.unbindResource(factory);
				}
			});
	}

	@Entity
	static class Item {

		@Id
		long id;

	}

}
