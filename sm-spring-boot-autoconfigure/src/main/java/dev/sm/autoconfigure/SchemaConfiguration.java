package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.JdbcProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.start.StartFailureException;

import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/** Configuration of the names and the creation of sm's tables. */
@Configuration(proxyBeanMethods = false)
class SchemaConfiguration {

	/**
	 * Whatever needs a table asks for this bean first, so Boot runs Flyway, Liquibase and
	 * the application's scripts before. Flyway refuses a schema that is not empty, or
	 * skips its first migration.
	 */
	@Bean
	@Lazy
	@DependsOnDatabaseInitialization
	Schema smSchema(SmProperties properties) {
		JdbcProperties jdbc = properties.jdbc();
		try {
			return new Schema(jdbc.tablePrefix(), jdbc.initializeSchema().create());
		}
		catch (IllegalArgumentException ex) {
			throw new StartFailureException(String.valueOf(ex.getMessage()), "Correct 'sm.jdbc.table-prefix'.");
		}
	}

}
