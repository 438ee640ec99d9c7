package dev.sm.autoconfigure;

import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.TimeZone;
import java.util.stream.Stream;

import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceException;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.descriptor.converter.spi.BasicValueConverter;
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
	 *
	 * @param hidesRows whether the entity has a restriction or a soft delete
	 */
	record EntityTable(String entity, String table, @Nullable String versionColumn, boolean hidesRows,
			List<ConvertedColumn> converted) {
	}

	/**
	 * A column whose value Hibernate converts in a way that JDBC does not.
	 *
	 * @param type the type of the entity's attribute, boxed
	 * @param cause what the application has configured
	 * @param action what to do about a component that expects the converted value
	 */
	record ConvertedColumn(String name, Class<?> type, String cause, String action) {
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
					boolean hidesRows = entity.hasWhereRestrictions() || entity.getSoftDeleteMapping() != null;
					for (String table : entity.getPropertySpaces()) {
						tables.add(new EntityTable(entity.getEntityName(), unquote(table), version, hidesRows,
								convertedColumns(entity, table, sessions)));
					}
				}));
			return tables;
		}

		private static List<ConvertedColumn> convertedColumns(EntityPersister entity, String table,
				SessionFactoryImplementor sessions) {
			TimeZone zone = sessions.getSessionFactoryOptions().getJdbcTimeZone();
			// The rules are the same for all names of a zone, such as UTC and Etc/UTC.
			boolean shiftsTimes = zone != null && !zone.hasSameRules(TimeZone.getDefault());
			List<ConvertedColumn> columns = new ArrayList<>();
			entity.forEachSelectable((index, column) -> {
				// With a table for each class, an inherited column names its parent's
				// table.
				String home = column.getContainingTableExpression();
				if (!table.equals(home) && List.of(entity.getPropertySpaces()).contains(home)) {
					return;
				}
				String name = unquote(column.getSelectionExpression());
				Class<?> type = column.getJdbcMapping().getMappedJavaType().getJavaTypeClass();
				BasicValueConverter<?, ?> converter = column.getJdbcMapping().getValueConverter();
				if (converter != null) {
					columns.add(new ConvertedColumn(name, type, "a converter or @EnumeratedValue",
							actionForConverter(type, converter.getRelationalJavaType().getJavaTypeClass())));
				}
				else if (shiftsTimes && type == LocalDateTime.class) {
					columns.add(new ConvertedColumn(name, type, "'hibernate.jdbc.time_zone'",
							"Run the JVM in the zone of that property, with -Duser.timezone. If that zone is UTC, "
									+ "you can give the component the type Instant instead."));
				}
			});
			return columns;
		}

		private static String actionForConverter(Class<?> type, Class<?> storedType) {
			// A component can be neither a character nor an array.
			Class<?> usable = (storedType == Character.class) ? String.class : storedType;
			return (usable == type || usable.isArray()) ? "Remove that component from the record."
					: "Give that component the type " + usable.getSimpleName()
							+ ", and convert it in your change, or remove it from the record.";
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
