package dev.sm.internal.state.rows;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.Temporal;
import java.util.Set;
import java.util.UUID;

import dev.sm.internal.jdbc.Dialect;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.support.JdbcUtils;

/**
 * A column of the application's table, and the conversions that drivers lack or disagree
 * on.
 *
 * @param sqlType one of {@link Types}
 * @param typeName the database's own name of the type
 * @param precision the digits of a number, or 0 if they are not limited
 * @param ofEntity whether a JPA entity has its table
 */
record Column(String name, int sqlType, String typeName, int precision, int scale, boolean ofEntity) {

	private static final int UUID_BYTES = 16;

	static final Set<Class<?>> WHOLE_NUMBERS = Set.of(Byte.class, Short.class, Integer.class, Long.class,
			BigInteger.class);

	/** These are sent as a {@link Timestamp}, which all drivers read as they write it. */
	private static final Set<Class<?>> POINTS_IN_TIME = Set.of(Instant.class, OffsetDateTime.class,
			ZonedDateTime.class);

	private static final Set<Class<?>> OTHER_TYPES = Set.of(Float.class, Double.class, BigDecimal.class, String.class,
			Boolean.class, UUID.class, LocalDate.class, LocalTime.class, LocalDateTime.class, OffsetTime.class);

	/** Whether a component may have a type, given as its wrapper if it is primitive. */
	static boolean supports(Class<?> type) {
		return type.isEnum() || WHOLE_NUMBERS.contains(type) || POINTS_IN_TIME.contains(type)
				|| OTHER_TYPES.contains(type);
	}

	/**
	 * Whether the column's numbers can have digits that a whole number would lose.
	 * PostgreSQL's {@code numeric} without a precision keeps any number of them.
	 */
	boolean mayHaveFractions() {
		return hasFractions() || (isDecimal() && this.precision == 0);
	}

	private boolean hasFractions() {
		return (isDecimal() && this.scale > 0) || Set.of(Types.REAL, Types.FLOAT, Types.DOUBLE).contains(this.sqlType);
	}

	private boolean isDecimal() {
		return this.sqlType == Types.DECIMAL || this.sqlType == Types.NUMERIC;
	}

	private boolean isUuid() {
		return this.typeName.equalsIgnoreCase("uuid");
	}

	/** JPA keeps a UUID in such a column if the database has no type for it. */
	private boolean isBinaryUuid() {
		return !isUuid() && (this.sqlType == Types.BINARY || this.sqlType == Types.VARBINARY)
				&& this.precision == UUID_BYTES;
	}

	/**
	 * In a column without a time zone, Hibernate stores a point in time in UTC, whereas
	 * JDBC uses the zone of the JVM.
	 */
	private boolean hasUtcTimes() {
		return this.ofEntity && this.sqlType == Types.TIMESTAMP && !this.typeName.equals("timestamptz");
	}

	boolean isText() {
		return !isUuid() && (this.typeName.equals("citext")
				|| Set.of(Types.CHAR, Types.VARCHAR, Types.LONGVARCHAR, Types.NCHAR, Types.NVARCHAR)
					.contains(this.sqlType));
	}

	boolean canBeKey() {
		return isText() || isUuid() || isBinaryUuid() || (JdbcUtils.isNumeric(this.sqlType) && !hasFractions());
	}

	/**
	 * Converts a key to the type of this column. That is not left to the database,
	 * because MySQL would take "1x" for the number 1.
	 * @throws IllegalArgumentException if no row can have the key
	 */
	Object parseKey(String key) {
		if (isText()) {
			return key;
		}
		if (isUuid() || isBinaryUuid()) {
			return UUID.fromString(key.strip());
		}
		return isDecimal() ? new BigInteger(key.strip()) : Long.valueOf(key.strip());
	}

	/**
	 * Returns the SQL for a parameter. PostgreSQL takes a text for a UUID or an enum only
	 * with a cast.
	 */
	String placeholder(Dialect dialect) {
		boolean ownType = this.sqlType == Types.OTHER
				|| (this.sqlType == Types.VARCHAR && !Set.of("varchar", "text").contains(this.typeName));
		return (dialect == Dialect.POSTGRESQL && ownType) ? "cast(? as " + this.typeName + ")" : "?";
	}

	/**
	 * Rounds a decimal number as the database will. The next change of a group would
	 * otherwise get digits that it would not get after a commit.
	 */
	@Nullable Object round(@Nullable Object value) {
		return (value instanceof BigDecimal number && isDecimal() && this.precision > 0)
				? number.setScale(this.scale, RoundingMode.HALF_UP) : value;
	}

	/** Converts a value to a parameter for the driver. */
	@SuppressWarnings("EnumOrdinal") // JPA stores the ordinal in a numeric column
	@Nullable Object toParameter(@Nullable Object value) {
		if (value instanceof Enum<?> constant) {
			return JdbcUtils.isNumeric(this.sqlType) ? constant.ordinal() : constant.name();
		}
		if (value instanceof UUID id) {
			return isBinaryUuid() ? ByteBuffer.allocate(UUID_BYTES)
				.putLong(id.getMostSignificantBits())
				.putLong(id.getLeastSignificantBits())
				.array() : id.toString();
		}
		if (value instanceof Temporal time && POINTS_IN_TIME.contains(time.getClass())) {
			Instant instant = Instant.from(time);
			return hasUtcTimes() ? LocalDateTime.ofInstant(instant, ZoneOffset.UTC) : Timestamp.from(instant);
		}
		return (value instanceof BigInteger number) ? new BigDecimal(number) : value;
	}

	/**
	 * Reads what {@link #toParameter} has written. Spring converts the result further.
	 */
	@Nullable Object read(ResultSet row, int index, Class<?> type) throws SQLException {
		if (type == UUID.class) {
			Object id = row.getObject(index);
			ByteBuffer bytes = (id instanceof byte[] array) ? ByteBuffer.wrap(array) : null;
			return (bytes != null) ? new UUID(bytes.getLong(), bytes.getLong()) : id;
		}
		if (POINTS_IN_TIME.contains(type) && hasUtcTimes()) {
			LocalDateTime time = row.getObject(index, LocalDateTime.class);
			return (time != null) ? time.atZone(ZoneOffset.UTC) : null;
		}
		if (POINTS_IN_TIME.contains(type)) {
			Timestamp time = row.getTimestamp(index);
			return (time != null) ? time.toInstant().atZone(ZoneOffset.UTC) : null;
		}
		return JdbcUtils.getResultSetValue(row, index, type);
	}

}
