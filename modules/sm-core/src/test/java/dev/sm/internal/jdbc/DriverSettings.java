package dev.sm.internal.jdbc;

import java.util.regex.Pattern;
import java.util.stream.Stream;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.MySqlSetup;

/** A database, with a URL that has settings which applications give their driver. */
public record DriverSettings(DatabaseServerFixture server, String url) {

	private static final String SERIALIZABLE = "&options=-c%20default_transaction_isolation=serializable";

	/** With {@code -Dtest.drivers=REGEX}, returns only those whose URL has a match. */
	public static Stream<DriverSettings> all() {
		Pattern selected = Pattern.compile(System.getProperty("test.drivers", ""));
		return matrix().filter((settings) -> selected.matcher(settings.url()).find());
	}

	private static Stream<DriverSettings> matrix() {
		DatabaseServerFixture postgreSql = DatabaseServerFixture.postgreSql();
		postgreSql.execute("drop database if exists win1252 with (force)");
		postgreSql.execute("create database win1252 encoding 'WIN1252' template template0");
		return Stream.concat(Stream.of(MySqlSetup.values()).map((setup) -> of(setup, "")), Stream.of(
				of(MySqlSetup.MYSQL_PREPARED, "&characterEncoding=ISO-8859-1"),
				of(MySqlSetup.MARIADB_WITH_MYSQL_DRIVER, "&characterEncoding=ISO-8859-1"),
				of(MySqlSetup.MARIADB, "&sessionVariables=sql_mode='NO_BACKSLASH_ESCAPES,EMPTY_STRING_IS_NULL'"),
				new DriverSettings(postgreSql,
						postgreSql.url().replace("/cache", "/win1252") + "?stringtype=unspecified"),
				new DriverSettings(postgreSql, postgreSql.url() + "?prepareThreshold=-1" + SERIALIZABLE),
				new DriverSettings(postgreSql,
						postgreSql.url() + "?autosave=always&cleanupSavepoints=true" + SERIALIZABLE)));
	}

	private static DriverSettings of(MySqlSetup setup, String parameters) {
		return new DriverSettings(setup.server(), setup.url() + parameters);
	}

	@Override
	public String toString() {
		return this.url;
	}

}
