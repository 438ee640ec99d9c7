package dev.sm.autoconfigure;

import dev.sm.internal.start.StartFailureException;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;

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
				&& HibernateMappings.hasTenants(this.context)) {
			throw new StartFailureException(
					"The application uses Hibernate's multi-tenancy, but keyed states and inboxes are not separated by "
							+ "tenant. Two tenants with the same key would share its values and its timers.",
					"Include the tenant in each key, as in \"acme:42\", unless the key is unique among all tenants. "
							+ "Then set 'sm.keys-include-tenant=true'.");
		}
	}

}
