package dev.sm.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceException;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Asks Hibernate, if the application uses it, about its tenants and its entities. Each
 * question waits for a Hibernate that starts in the background.
 */
final class HibernateMappings {

	private HibernateMappings() {
	}

	static boolean hasTenants(ApplicationContext context) {
		return isPresent(context) && Hibernate.hasTenants(context);
	}

	/** Returns the tables of all entities. */
	static List<EntityTable> entityTables(ApplicationContext context) {
		return isPresent(context) ? Hibernate.entityTables(context) : List.of();
	}

	private static boolean isPresent(ApplicationContext context) {
		return ClassUtils.isPresent("org.hibernate.SessionFactory", context.getClassLoader());
	}

	/**
	 * A table of an entity, and the column of its version if it has one. The names have
	 * no quotes.
	 */
	record EntityTable(String entity, String table, @Nullable String versionColumn) {
	}

	/** Loaded only if Hibernate is on the class path. */
	private static final class Hibernate {

		/** The filter that Hibernate defines if an entity has a {@code @TenantId}. */
		private static final String TENANT_FILTER = "_tenantId";

		static boolean hasTenants(ApplicationContext context) {
			return factories(context).anyMatch((sessions) -> sessions.getCurrentTenantIdentifierResolver() != null
					|| sessions.getSessionFactoryOptions().isMultiTenancyEnabled()
					|| sessions.getDefinedFilterNames().contains(TENANT_FILTER));
		}

		static List<EntityTable> entityTables(ApplicationContext context) {
			List<EntityTable> tables = new ArrayList<>();
			factories(context)
				.forEach((sessions) -> sessions.getMappingMetamodel().forEachEntityDescriptor((entity) -> {
					String version = entity.isVersioned() ? unquote(entity.getVersionColumnName()) : null;
					for (String table : entity.getPropertySpaces()) {
						tables.add(new EntityTable(entity.getEntityName(), unquote(table), version));
					}
				}));
			return tables;
		}

		private static String unquote(String name) {
			return name.replaceAll("[\"`]", "");
		}

		private static Stream<SessionFactoryImplementor> factories(ApplicationContext context) {
			return BeanFactoryUtils.beansOfTypeIncludingAncestors(context, EntityManagerFactory.class, false, true)
				.values()
				.stream()
				.flatMap(Hibernate::unwrap);
		}

		private static Stream<SessionFactoryImplementor> unwrap(EntityManagerFactory factory) {
			try {
				return Stream.ofNullable(factory.unwrap(SessionFactoryImplementor.class));
			}
			catch (PersistenceException ex) {
				// the factory of another JPA provider
				return Stream.empty();
			}
		}

	}

}
