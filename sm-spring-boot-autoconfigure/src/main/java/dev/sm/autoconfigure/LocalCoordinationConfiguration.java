package dev.sm.autoconfigure;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Configuration of coordination inside this JVM. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnCoordination(CoordinationType.LOCAL)
@ConditionalOnMissingBean(CoordinationStore.class)
class LocalCoordinationConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(LocalCoordinationConfiguration.class);

	/** The URL of a database that runs inside the application's process. */
	private static final Pattern EMBEDDED = Pattern
		.compile(":(h2|hsqldb|derby|sqlite|duckdb):(?!(tcp:|ssl:|hsqls?:|https?:)?//)");

	private final ConfigurableApplicationContext context;

	LocalCoordinationConfiguration(ConfigurableApplicationContext context) {
		this.context = context;
	}

	@Bean(destroyMethod = "close")
	LocalCoordinationStore smCoordinationStore() {
		return LocalCoordinationStore.shared("sm");
	}

	/**
	 * Fails the start if nobody has chosen this store, and other instances are likely.
	 * @param ownsWork whether this instance may own shards
	 * @param needsOthers whether it owns shards, calls their owners, or has the backplane
	 */
	void checkSingleInstance(boolean ownsWork, boolean needsOthers) {
		if (CoordinationChoice.of(this.context).explicit()) {
			return;
		}
		String sign = signOfOtherInstances(ownsWork, needsOthers);
		if (sign != null) {
			throw new StartFailureException(
					"The application " + sign + ", and no coordination store is configured. Without one, every "
							+ "instance would own all shards and run all jobs.",
					"Set 'sm.coordination.type' to a store that all instances share, such as jdbc or redis. "
							+ "If there is only one instance, set 'sm.coordination.type=local'.");
		}
		logger.warn("Coordination is 'local': instances in other JVMs do not share shards with this one. Every "
				+ "instance owns all of them. Set 'sm.coordination.type' before you start a second instance.");
	}

	private @Nullable String signOfOtherInstances(boolean ownsWork, boolean needsOthers) {
		CloudPlatform platform = CloudPlatform.getActive(this.context.getEnvironment());
		if (platform != null && platform != CloudPlatform.NONE) {
			return "runs on the cloud platform " + platform;
		}
		if (ownsWork && hasDatabaseServer()) {
			return "has work to own and a database server";
		}
		if (ownsWork && ClassUtils.isPresent(ServerConnectionFactory.DETAILS, this.context.getClassLoader())
				&& ApplicationRedis.hasServer(this.context.getBeanFactory(), this.context.getEnvironment())) {
			return "has work to own and a Redis";
		}
		return (needsOthers && hasTables()) ? "has sm's tables in its database" : null;
	}

	private boolean hasDatabaseServer() {
		Stream<String> withoutJdbc = Stream.of("spring.r2dbc.url", "spring.mongodb.uri", "spring.mongodb.host")
			.map((key) -> this.context.getEnvironment().getProperty(key, ""))
			.filter(StringUtils::hasText);
		return Stream
			.concat(withoutJdbc,
					this.context.getBeanProvider(DataSource.class).stream().map(LocalCoordinationConfiguration::url))
			.anyMatch((url) -> !EMBEDDED.matcher(url).find());
	}

	private static String url(DataSource dataSource) {
		return urls(dataSource).filter((url) -> url.startsWith("jdbc:")).findFirst().orElseGet(() -> {
			try (Connection connection = dataSource.getConnection()) {
				return String.valueOf(connection.getMetaData().getURL());
			}
			catch (SQLException | RuntimeException ex) {
				// a server is down, or the data source needs a tenant to choose one
				return "unknown";
			}
		});
	}

	/** Whoever has migrated a database server for sm has meant it as the store. */
	private boolean hasTables() {
		DataSource dataSource = this.context.getBeanProvider(DataSource.class).getIfUnique();
		if (dataSource == null) {
			return false;
		}
		// asking for this bean runs Flyway and Liquibase first
		String table = this.context.getBean(Schema.class).named("sm_shard_epoch");
		try (Connection connection = dataSource.getConnection();
				ResultSet tables = connection.getMetaData().getTables(connection.getCatalog(), null, table, null)) {
			// in H2, sm creates the tables by itself
			return tables.next() && Dialect.of(connection) != Dialect.H2;
		}
		catch (SQLException | RuntimeException ex) {
			// the database is down, or the data source needs a tenant
			return false;
		}
	}

	/** Returns what the data source tells without a connection. */
	static Stream<String> urls(DataSource dataSource) {
		BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(dataSource);
		return Stream.of("jdbcUrl", "url")
			.filter(properties::isReadableProperty)
			.map((name) -> String.valueOf(properties.getPropertyValue(name)));
	}

}
