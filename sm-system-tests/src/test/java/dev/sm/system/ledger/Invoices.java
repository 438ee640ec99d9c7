package dev.sm.system.ledger;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.message.Delivery;
import dev.sm.message.InboxListener;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import org.aopalliance.intercept.MethodInterceptor;

import org.springframework.aop.Advisor;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Role;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/**
 * Writes an invoice for each event, in the name of its transaction's tenant. Two methods
 * share the inbox, and one of them has advice around its transaction.
 */
@EnableResilientMethods
@Import(Tenants.class)
class Invoices {

	private static final String NEXT_NUMBER = "select count(*) from invoice where account = ?";

	/** The events whose first try has failed in this process. */
	private final Set<String> tried = ConcurrentHashMap.newKeySet();

	private final JdbcTemplate jdbc;

	private final EntityManager entities;

	Invoices(JdbcTemplate jdbc, EntityManagerFactory factory) {
		this.jdbc = jdbc;
		this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
	}

	/** Publishes the event for a charged entry. */
	static void charge(Operation operation, ApplicationEventPublisher events) {
		String tenant = Tenants.of(operation.id());
		if (isAdvised(operation.id())) {
			events.publishEvent(new ChargedFor(tenant, operation));
		}
		else {
			Tenants.runAs(tenant, () -> events.publishEvent(new Charged(operation)));
		}
	}

	static boolean isAdvised(int operation) {
		return operation % 4 == 0;
	}

	/** The key differs from the account, so that most events go to another instance. */
	@InboxListener(name = "invoices", key = "'invoices of ' + #event.operation.account")
	@Transactional
	void on(Charged event, Delivery<Charged> delivery) throws IOException {
		write(event.operation());
		if (event.operation().listenerFails() && delivery.attempt() == 1) {
			throw new IOException("a checked exception, after which Spring would commit");
		}
	}

	@InboxListener(name = "invoices", key = "'invoices of ' + #event.operation.account")
	@Retryable(maxRetries = 2, delay = 10)
	@Transactional(propagation = Propagation.REQUIRES_NEW)
	void onAdvised(ChargedFor event, Delivery<ChargedFor> delivery) {
		write(event.operation());
		if (event.operation().id() % 20 == 0 && this.tried.add(delivery.id())) {
			throw new Accounts.DeclinedException();
		}
	}

	private void write(Operation operation) {
		int number = this.jdbc.queryForObject(NEXT_NUMBER, Integer.class, operation.account());
		this.entities.persist(new InvoiceEntity(operation.account(), number, operation.id(), Tenants.ofTransaction()));
	}

	@Bean
	@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
	static Advisor tenantOfEvent() {
		Tenants tenants = new Tenants();
		NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) (call) -> {
			tenants.setValue(((ChargedFor) call.getArguments()[0]).tenant());
			try {
				return call.proceed();
			}
			finally {
				tenants.setValue();
			}
		});
		advisor.setClassFilter(Invoices.class::isAssignableFrom);
		advisor.setMappedName("onAdvised");
		advisor.setOrder(0);
		return advisor;
	}

	/** An event whose tenant is that of its publisher. */
	record Charged(Operation operation) {
	}

	/** An event whose tenant an aspect selects. */
	record ChargedFor(String tenant, Operation operation) {
	}

}
