package dev.sm.autoconfigure;

import java.sql.SQLException;
import java.util.Optional;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.cache.PoolSettings;

import org.springframework.context.ApplicationContext;

/**
 * Default pool of an application that coordinates through its database, with one node in
 * the same database.
 */
final class DatabasePool implements DefaultPool {

	private final SmProperties properties;

	private final ApplicationContext context;

	DatabasePool(SmProperties properties, ApplicationContext context) {
		this.properties = properties;
		this.context = context;
	}

	@Override
	public Optional<PoolSettings> settings() {
		if (CoordinationChoice.of(this.context).type() != CoordinationType.JDBC) {
			return Optional.empty();
		}
		DataSource dataSource = JdbcCoordinationConfiguration.dataSource(this.context,
				this.properties.coordination().jdbc().dataSource());
		try {
			return dataSource.isWrapperFor(HikariDataSource.class)
					? Optional.of(dataSource.unwrap(HikariDataSource.class))
						.filter((pool) -> pool.getJdbcUrl() != null)
						.map((pool) -> PoolSettingsMapper.defaultPool("database", pool.getJdbcUrl(), pool.getUsername(),
								pool.getPassword()))
					: Optional.empty();
		}
		catch (SQLException ex) {
			return Optional.empty();
		}
	}

}
