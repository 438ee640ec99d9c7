package dev.sm.autoconfigure;

import java.util.Objects;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.storage.jdbc.JdbcNodeFactory;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** Configuration of database nodes. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = { "org.springframework.jdbc.core.JdbcTemplate", "com.zaxxer.hikari.HikariDataSource" })
class JdbcNodesConfiguration {

	@Bean
	@Order(Ordered.LOWEST_PRECEDENCE)
	JdbcNodeFactory jdbcNodeFactory(SmProperties properties) {
		CacheProperties.Jdbc jdbc = properties.cache().jdbc();
		CacheProperties.InitializeSchema schema = Objects.requireNonNullElse(jdbc.initializeSchema(),
				properties.coordination().jdbc().initializeSchema());
		return new JdbcNodeFactory(
				new JdbcNodeFactory.Settings(schema.create(), jdbc.connections(), jdbc.sweepInterval()));
	}

	@Bean
	DatabasePool databasePool(SmProperties properties, ApplicationContext context) {
		return new DatabasePool(properties, context);
	}

}
