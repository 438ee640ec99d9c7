package dev.sm.autoconfigure;

import java.util.List;
import java.util.Locale;

import dev.sm.autoconfigure.HibernateMappings.ConvertedColumn;
import dev.sm.autoconfigure.HibernateMappings.EntityTable;
import dev.sm.internal.state.rows.DeclaredRows;
import dev.sm.internal.state.rows.RowRegistry;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationContext;
import org.springframework.util.function.SingletonSupplier;

/**
 * Checks that the declared rows fit their tables and the JPA entities of those. It waits
 * for all singletons, because Hibernate or a script may create the tables.
 */
final class RowsCheck implements SmartInitializingSingleton {

	/** Lazy, because an application without rows need not wait for Hibernate. */
	private final SingletonSupplier<List<EntityTable>> entityTables;

	private final RowRegistry registry;

	RowsCheck(ApplicationContext context, RowRegistry registry) {
		this.entityTables = SingletonSupplier.of(() -> HibernateMappings.entityTables(context));
		this.registry = registry;
	}

	@Override
	public void afterSingletonsInstantiated() {
		this.registry.checkAll(this::check);
	}

	private void check(DeclaredRows<?> rows) {
		List<EntityTable> entities = this.entityTables.obtain()
			.stream()
			.filter((each) -> isSameTable(each.table(), rows.declaration().table()))
			.toList();
		if (!entities.isEmpty()) {
			rows.recordEntity();
		}
		rows.checkTable();
		for (EntityTable each : entities) {
			if (each.hidesRows()) {
				throw rows.declaration()
					.mistake(
							"the entity " + each.entity()
									+ " hides rows with @SQLRestriction or @SoftDelete, and sm would still update them",
							"Update that table with JPA or SQL. Alternatively, replace the annotation with a condition in your queries, "
									+ "add its column to the record, and check that in your change.");
			}
			if (each.versionColumn() != null && !rows.raisesVersion(each.versionColumn())) {
				throw rows.declaration()
					.mistake(
							"it lacks the version of the entity " + each.entity()
									+ ", so a stale entity could overwrite its updates",
							"Add a component with @Version for the column '" + each.versionColumn()
									+ "' to the record.");
			}
			each.converted().forEach((column) -> checkConverted(rows, each, column));
		}
	}

	/**
	 * sm does not apply the entity's conversions, so it would read the code of one enum
	 * constant as the ordinal of another, or write plain text into an encrypted column.
	 */
	private static void checkConverted(DeclaredRows<?> rows, EntityTable entity, ConvertedColumn column) {
		Class<?> type = rows.componentType(column.name());
		if (type != null && (type.isEnum() || type == column.type())) {
			throw rows.declaration()
				.mistake("the entity " + entity.entity() + " maps its column '" + column.name() + "' with "
						+ column.cause() + ", which sm does not apply", column.action());
		}
	}

	/** Either name may have a schema that the other leaves out. */
	private static boolean isSameTable(String one, String other) {
		String first = "." + one.toLowerCase(Locale.ROOT);
		String second = "." + other.toLowerCase(Locale.ROOT);
		return first.endsWith(second) || second.endsWith(first);
	}

}
