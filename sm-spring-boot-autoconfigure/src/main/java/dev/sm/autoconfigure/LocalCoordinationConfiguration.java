package dev.sm.autoconfigure;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.start.StartFailureException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configuration of coordination inside this JVM. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnCoordination(CoordinationType.LOCAL)
@ConditionalOnMissingBean(CoordinationStore.class)
class LocalCoordinationConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(LocalCoordinationConfiguration.class);

	@Bean(destroyMethod = "close")
	LocalCoordinationStore smCoordinationStore(ApplicationContext context, ObjectProvider<DataSource> dataSources) {
		if (!CoordinationChoice.of(context).explicit()) {
			checkSingleInstance(context, dataSources);
		}
		return LocalCoordinationStore.shared("sm");
	}

	private static void checkSingleInstance(ApplicationContext context, ObjectProvider<DataSource> dataSources) {
		CloudPlatform platform = CloudPlatform.getActive(context.getEnvironment());
		if (platform != null && platform != CloudPlatform.NONE) {
			throw new StartFailureException("The application runs on the cloud platform " + platform
					+ ", and no coordination store is configured. Without one, every instance would own all shards.",
					"Set 'sm.coordination.type' to a store that all instances share, such as jdbc, or to local if "
							+ "there is only one instance.");
		}
		logger.warn("Coordination is 'local': instances in other JVMs do not share shards with this one. Every "
				+ "instance owns all of them. {} before you start a second instance.", remedy(dataSources));
	}

	/**
	 * Refuses the default store if a migration has created sm's tables in a database
	 * server. Its authors have meant that database as the store, and would not notice
	 * that each instance owns all shards.
	 */
	static void checkNoStoreInDatabase(ApplicationContext context) {
		DataSource dataSource = context.getBeanProvider(DataSource.class).getIfUnique();
		if (dataSource == null) {
			return;
		}
		// asking for this bean runs Flyway and Liquibase first
		String table = context.getBean(Schema.class).named("sm_shard_epoch");
		try (Connection connection = dataSource.getConnection();
				ResultSet tables = connection.getMetaData().getTables(connection.getCatalog(), null, table, null)) {
			// in H2, sm creates the tables by itself
			if (!tables.next() || Dialect.of(connection) == Dialect.H2) {
				return;
			}
		}
		catch (SQLException | RuntimeException ex) {
			// the database is down, or the data source needs a tenant
			return;
		}
		throw new StartFailureException(
				"The database has sm's tables, but no coordination store is configured. Without one, every instance would own all shards.",
				"Set 'sm.coordination.type' to jdbc, or to local if there is only one instance.");
	}

	/**
	 * Suggests the application's database as the store, if other instances can reach it
	 * too.
	 */
	private static String remedy(ObjectProvider<DataSource> dataSources) {
		return dataSources.stream().anyMatch(LocalCoordinationConfiguration::isShared)
				? "Set 'sm.coordination.type=jdbc' to share them through the application's database"
				: "Set 'sm.coordination.type'";
	}

	private static boolean isShared(DataSource dataSource) {
		return urls(dataSource).anyMatch((url) -> url.startsWith("jdbc:") && !url.contains(":mem:"));
	}

	/** Returns what the data source tells without a connection. */
	static Stream<String> urls(DataSource dataSource) {
		BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(dataSource);
		return Stream.of("jdbcUrl", "url")
			.filter(properties::isReadableProperty)
			.map((name) -> String.valueOf(properties.getPropertyValue(name)));
	}

}
