package dev.sm.internal.state.rows;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanUtils;
import org.springframework.beans.BeansException;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.dao.DataRetrievalFailureException;
import org.springframework.jdbc.core.DataClassRowMapper;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.NumberUtils;
import org.springframework.util.ReflectionUtils;

/** Maps the components of a record to the columns of a table. Thread-safe. */
final class RowMapping<V> {

	private static final Set<String> VERSION_ANNOTATIONS = Set.of("jakarta.persistence.Version",
			"org.springframework.data.annotation.Version");

	/** The position of the first component in a result, after the schema and the key. */
	private static final int FIRST_COLUMN = 3;

	private final List<Component> components = new ArrayList<>();

	private final RowsDeclaration declaration;

	private final TableDefinition table;

	private final Constructor<V> constructor;

	private final DataClassRowMapper<V> mapper;

	/**
	 * Finds the column of each component.
	 * @throws StartFailureException if a component has no column, or does not fit it
	 */
	RowMapping(RowsDeclaration declaration, Class<V> type, TableDefinition table) {
		this.declaration = declaration;
		this.table = table;
		this.constructor = BeanUtils.getResolvableConstructor(type);
		for (RecordComponent component : type.getRecordComponents()) {
			this.components.add(map(component));
		}
		this.mapper = new DataClassRowMapper<>(type) {

			@Override
			protected @Nullable Object getColumnValue(ResultSet row, int index, Class<?> wanted) throws SQLException {
				return RowMapping.this.components.get(index - FIRST_COLUMN).column().read(row, index, wanted);
			}

		};
	}

	private Component map(RecordComponent component) {
		String subject = "the component '" + component.getName() + "' ";
		Class<?> type = ClassUtils.resolvePrimitiveIfNecessary(component.getType());
		if (!Column.supports(type)) {
			throw this.declaration.mistake(subject + "has the type " + type.getTypeName(),
					"Use numbers, texts, booleans, enums, UUIDs, dates and times of java.time.");
		}
		Column column = this.table.column(component.getName());
		if (Column.WHOLE_NUMBERS.contains(type) && column.mayHaveFractions()) {
			throw this.declaration.mistake(subject + "would lose the decimal places of its column",
					"Give it the type BigDecimal, or give the column an integer type.");
		}
		Method accessor = component.getAccessor();
		boolean version = VERSION_ANNOTATIONS.stream().anyMatch(MergedAnnotations.from(accessor)::isPresent);
		if (version && !Column.WHOLE_NUMBERS.contains(type)) {
			throw this.declaration.mistake(subject + "is a version, and no whole number",
					"Use an int or a long as the version.");
		}
		ReflectionUtils.makeAccessible(accessor);
		return new Component(accessor, type, column, version);
	}

	/** Returns the columns to select, each preceded by a comma, for {@link #read}. */
	String selectList() {
		return this.components.stream()
			.map((each) -> ", " + this.table.quote(each.column().name()) + " as "
					+ this.table.quote(each.accessor().getName().toLowerCase(Locale.ROOT)))
			.collect(Collectors.joining());
	}

	V read(ResultSet row) throws SQLException {
		try {
			return this.mapper.mapRow(row, 0);
		}
		catch (BeansException ex) {
			throw new DataRetrievalFailureException("A row of table '" + this.declaration.table()
					+ "' cannot be read as " + this.declaration.type().getName()
					+ ". Check it for a null in a primitive component, and for an unknown enum constant", ex);
		}
	}

	boolean raisesVersion(String column) {
		return componentOf(column).filter(Component::version).isPresent();
	}

	/**
	 * Returns the type of a column's component, boxed, or {@code null} if it has none.
	 */
	@Nullable Class<?> componentType(String column) {
		return componentOf(column).map(Component::type).orElse(null);
	}

	private Optional<Component> componentOf(String column) {
		return this.components.stream().filter((each) -> each.column().name().equalsIgnoreCase(column)).findFirst();
	}

	/**
	 * Returns the value that a row has after a change has set one: with the next version,
	 * and with its numbers rounded.
	 * @throws IllegalArgumentException if the change would delete the row or alter its
	 * key
	 */
	V next(V current, @Nullable V set) {
		Assert.notNull(set, () -> "The new value of a row of table '" + this.declaration.table()
				+ "' must not be null. Delete rows with SQL");
		@Nullable Object[] values = new Object[this.components.size()];
		for (int i = 0; i < values.length; i++) {
			Component component = this.components.get(i);
			// Without a new version, an entity that was read before this change could
			// overwrite it.
			values[i] = component.version() ? component.nextVersion(current)
					: component.column().round(component.of(set));
			Assert.isTrue(
					!component.column().equals(this.table.key()) || Objects.equals(values[i], component.of(current)),
					() -> "A change must not alter the key of a row of table '" + this.declaration.table() + "'");
		}
		return BeanUtils.instantiateClass(this.constructor, values);
	}

	/**
	 * Returns the parameter for each column that differs. The others are not written,
	 * because their values may have lost precision on the way to Java.
	 */
	Map<Column, @Nullable Object> differences(V stored, V next) {
		Map<Column, @Nullable Object> changed = new LinkedHashMap<>();
		for (Component component : this.components) {
			Object value = component.of(next);
			if (!Objects.equals(component.of(stored), value)) {
				changed.put(component.column(), component.column().toParameter(value));
			}
		}
		return changed;
	}

	private record Component(Method accessor, Class<?> type, Column column, boolean version) {

		@Nullable Object of(Object value) {
			return ReflectionUtils.invokeMethod(this.accessor, value);
		}

		Number nextVersion(Object value) {
			long version = (of(value) instanceof Number number) ? number.longValue() : 0;
			return NumberUtils.convertNumberToTargetClass(version + 1, this.type.asSubclass(Number.class));
		}

	}

}
