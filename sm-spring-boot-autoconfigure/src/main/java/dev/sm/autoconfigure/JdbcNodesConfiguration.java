package dev.sm.autoconfigure;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.coordination.jdbc.PhysicalConnections;
import dev.sm.internal.jdbc.ApplicationPool;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.schema.SchemaException;
import dev.sm.internal.start.StartFailureException;
import dev.sm.internal.storage.jdbc.JdbcNodeFactory;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;

/** Configuration of database nodes. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = { "org.springframework.jdbc.core.JdbcTemplate", "com.zaxxer.hikari.HikariDataSource" })
class JdbcNodesConfiguration {

	/** The node of the default pool, which connects as the application does. */
	private static final String DEFAULT_NODE = "database";

	/** As in {@code jdbc:p6spy:mysql:} and {@code jdbc-secretsmanager:mysql:}. */
	private static final Pattern WRAPPING_DRIVER = Pattern.compile("^jdbc[\\w:-]*?:(?=(postgresql|mariadb|mysql|h2):)");

	@Bean
	@Order(Ordered.LOWEST_PRECEDENCE)
	JdbcNodeFactory smJdbcNodeFactory(SmProperties properties, ObjectProvider<Schema> tables,
			ApplicationContext context) {
		CacheProperties.Jdbc jdbc = properties.cache().jdbc();
		return new JdbcNodeFactory(
				new JdbcNodeFactory.Settings(createTables(properties), jdbc.connections(), jdbc.sweepInterval()),
				() -> tables.getObject().prefix(),
				(node) -> (properties.cache().pools().isEmpty() && node.id().equals(DEFAULT_NODE))
						? new PhysicalConnections(dataSource(properties, context), node.timeout().plusSeconds(1))
						: null);
	}

	/**
	 * If the application coordinates through its database, the default pool has one node
	 * there.
	 */
	@Bean
	DefaultPool smDatabasePool(SmProperties properties, ApplicationContext context) {
		return new DefaultPool() {

			private volatile boolean chosen;

			@Override
			public Optional<PoolSettings> settings() {
				Optional<PoolSettings> settings = inDatabase(properties, context);
				this.chosen = settings.isPresent() && !(dataSource(properties, context) instanceof EmbeddedDatabase);
				return settings;
			}

			@Override
			public void check() {
				if (this.chosen) {
					requireTables(properties, context);
				}
			}

		};
	}

	private static @Nullable Boolean createTables(SmProperties properties) {
		return Objects
			.requireNonNullElse(properties.cache().jdbc().initializeSchema(), properties.jdbc().initializeSchema())
			.create();
	}

	private static void requireTables(SmProperties properties, ApplicationContext context) {
		Schema schema = new Schema(context.getBean(Schema.class).prefix(), createTables(properties));
		try (Connection connection = new PhysicalConnections(dataSource(properties, context), Duration.ofSeconds(5))
			.getConnection()) {
			schema.prepare(connection, Schema.Script.NODE);
		}
		catch (SchemaException ex) {
			throw new StartFailureException("The cache is in the application's database, and " + ex.getMessage() + ".",
					"Provide these tables, or configure a pool below 'sm.cache.pools'. "
							+ "If you set 'sm.cache.jdbc.initialize-schema', it decides whether sm creates them.",
					ex);
		}
		catch (SQLException ex) {
			// a database that is down may come back
		}
	}

	private static Optional<PoolSettings> inDatabase(SmProperties properties, ApplicationContext context) {
		if (CoordinationChoice.of(context).type() != CoordinationType.JDBC) {
			return Optional.empty();
		}
		DataSource dataSource = dataSource(properties, context);
		if (dataSource instanceof EmbeddedDatabase) {
			// it has no connection pool, and no other JVM can reach it
			return Optional.of(PoolSettingsMapper.inMemory(DefaultPool.NAME));
		}
		try {
			// other applications may use the same tables
			String keyPrefix = properties.determineService(context.getEnvironment()) + "|";
			return url(dataSource)
				.map((url) -> PoolSettingsMapper.defaultPool(DEFAULT_NODE, url, Map.of("key-prefix", keyPrefix)));
		}
		catch (SQLException | RuntimeException ex) {
			// the store reports a data source that leads nowhere
			return Optional.empty();
		}
	}

	/**
	 * The URL tells the node its dialect. The application's pool makes the connections.
	 */
	private static Optional<String> url(DataSource dataSource) throws SQLException {
		if (!ApplicationPool.isHikari(dataSource)) {
			return Optional.empty();
		}
		String url = dataSource.unwrap(HikariDataSource.class).getJdbcUrl();
		if (url == null) {
			try (Connection connection = new PhysicalConnections(dataSource, Duration.ofSeconds(5)).getConnection()) {
				url = connection.getMetaData().getURL();
			}
		}
		return Optional.of(WRAPPING_DRIVER.matcher(url).replaceFirst("jdbc:"));
	}

	private static DataSource dataSource(SmProperties properties, ApplicationContext context) {
		return JdbcCoordinationConfiguration.dataSource(context, properties.coordination().jdbc().dataSource());
	}

}
