package dev.sm.autoconfigure;

import dev.sm.internal.start.StartFailureException;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceException;
import org.hibernate.engine.spi.SessionFactoryImplementor;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Check that the tenants of Hibernate do not share the keys of states and inboxes by
 * mistake. It waits for all singletons, because Hibernate may depend on a bean that
 * declares a state. Thread-safe.
 */
final class TenantCheck implements SmartInitializingSingleton {

	private final ApplicationContext context;

	private final boolean keysIncludeTenant;

	private volatile boolean storesKeys;

	private volatile boolean singletonsExist;

	TenantCheck(ApplicationContext context, boolean keysIncludeTenant) {
		this.context = context;
		this.keysIncludeTenant = keysIncludeTenant;
	}

	/** Records that the application declares a state or an inbox. */
	void storesKeys() {
		this.storesKeys = true;
		check();
	}

	@Override
	public void afterSingletonsInstantiated() {
		this.singletonsExist = true;
		check();
	}

	private void check() {
		if (this.storesKeys && this.singletonsExist && !this.keysIncludeTenant
				&& ClassUtils.isPresent("org.hibernate.SessionFactory", this.context.getClassLoader())
				&& Hibernate.hasTenants(this.context)) {
			throw new StartFailureException(
					"The application uses Hibernate's multi-tenancy, but keyed states and inboxes are not separated by "
							+ "tenant. Two tenants with the same key would share its values and its timers.",
					"Include the tenant in each key, as in \"acme:42\", unless the key is unique among all tenants. "
							+ "Then set 'sm.keys-include-tenant=true'.");
		}
	}

	/** Loaded only if Hibernate is on the class path. */
	private static final class Hibernate {

		/** The filter that Hibernate defines if an entity has a {@code @TenantId}. */
		private static final String TENANT_FILTER = "_tenantId";

		static boolean hasTenants(ListableBeanFactory beans) {
			return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, EntityManagerFactory.class, false, true)
				.values()
				.stream()
				.anyMatch(Hibernate::hasTenants);
		}

		private static boolean hasTenants(EntityManagerFactory factory) {
			try {
				SessionFactoryImplementor sessions = factory.unwrap(SessionFactoryImplementor.class);
				return sessions != null && (sessions.getCurrentTenantIdentifierResolver() != null
						|| sessions.getSessionFactoryOptions().isMultiTenancyEnabled()
						|| sessions.getDefinedFilterNames().contains(TENANT_FILTER));
			}
			catch (PersistenceException ex) {
				// the factory of another JPA provider
				return false;
			}
		}

	}

}
