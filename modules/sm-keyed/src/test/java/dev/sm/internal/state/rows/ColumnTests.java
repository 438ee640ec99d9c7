package dev.sm.internal.state.rows;

import java.math.BigDecimal;
import java.sql.JDBCType;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.Instant;
import java.time.LocalDateTime;
import java.util.UUID;

import dev.sm.internal.jdbc.Dialect;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Conversions for column types that H2 does not have, as their drivers describe them. */
class ColumnTests {

	private static Column column(int sqlType, String typeName, int precision, int scale) {
		return new Column("value", sqlType, typeName, precision, scale, false);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			POSTGRESQL | OTHER   | uuid    | cast(? as uuid)
			POSTGRESQL | VARCHAR | plan    | cast(? as plan)
			POSTGRESQL | VARCHAR | text    | ?
			POSTGRESQL | CHAR    | bpchar  | ?
			MYSQL      | OTHER   | uuid    | ?
			""")
	void onlyPostgreSqlsOwnTypesNeedACast(Dialect dialect, JDBCType type, String typeName, String placeholder) {
		assertThat(column(type.getVendorTypeNumber(), typeName, 0, 0).placeholder(dialect)).isEqualTo(placeholder);
	}

	@Test
	void numericWithoutAPrecisionMayHaveFractionsButCanBeAKey() {
		Column unlimited = column(Types.NUMERIC, "numeric", 0, 0);
		assertThat(unlimited.mayHaveFractions()).isTrue();
		assertThat(unlimited.canBeKey()).isTrue();
		assertThat(column(Types.NUMERIC, "numeric", 19, 0).mayHaveFractions()).isFalse();
	}

	@Test
	void uuidIsSentAsBytesOnlyToABinaryColumnOfItsSize() {
		UUID id = new UUID(1, 2);
		assertThat(column(Types.BINARY, "UUID", 16, 0).toParameter(id)).isEqualTo(id.toString());
		assertThat(column(Types.VARCHAR, "varchar", 16, 0).toParameter(id)).isEqualTo(id.toString());
		assertThat((byte[]) column(Types.VARBINARY, "VARBINARY", 16, 0).toParameter(id)).hasSize(16).endsWith(2);
	}

	@Test
	void onlyADecimalWithLimitedDigitsIsRounded() {
		BigDecimal fee = new BigDecimal("0.005");
		assertThat(column(Types.NUMERIC, "numeric", 10, 2).round(fee)).isEqualTo(new BigDecimal("0.01"));
		assertThat(column(Types.NUMERIC, "numeric", 0, 0).round(fee)).isEqualTo(fee);
		assertThat(column(Types.DOUBLE, "DOUBLE", 22, 0).round(fee)).isEqualTo(fee);
	}

	@Test
	void pointInTimeIsSentInUtcOnlyToAnEntitysColumnWithoutAZone() {
		Instant noon = Instant.parse("2027-07-01T12:00:00Z");
		assertThat(new Column("seen", Types.TIMESTAMP, "timestamp", 0, 0, true).toParameter(noon))
			.isEqualTo(LocalDateTime.of(2027, 7, 1, 12, 0));
		assertThat(new Column("seen", Types.TIMESTAMP, "timestamptz", 0, 0, true).toParameter(noon))
			.isEqualTo(Timestamp.from(noon));
		assertThat(column(Types.TIMESTAMP, "timestamp", 0, 0).toParameter(noon)).isEqualTo(Timestamp.from(noon));
	}

}
