package dev.sm.autoconfigure;

import java.util.List;

import javax.sql.DataSource;

import dev.sm.autoconfigure.properties.CoordinationProperties;
import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.coordination.jdbc.JdbcCoordinationStore;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** Configuration of coordination through a relational database. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnCoordination(CoordinationType.JDBC)
@ConditionalOnClass(name = "org.springframework.jdbc.core.JdbcTemplate")
@ConditionalOnMissingBean(CoordinationStore.class)
class JdbcCoordinationConfiguration {

	private static final String DATA_SOURCE = "sm.coordination.jdbc.data-source";

	@Bean(destroyMethod = "close")
	JdbcCoordinationStore smCoordinationStore(SmProperties properties, Schema schema, ListableBeanFactory beans,
			Environment environment) {
		CoordinationProperties coordination = properties.coordination();
		CoordinationProperties.Jdbc jdbc = coordination.jdbc();
		DataSource dataSource = dataSource(beans, jdbc.dataSource());
		if (LocalCoordinationConfiguration.urls(dataSource).anyMatch((url) -> url.startsWith("jdbc:h2:mem:"))) {
			CloudPlatform platform = CloudPlatform.getActive(environment);
			if (platform != null && platform != CloudPlatform.NONE) {
				throw new StartFailureException("The application runs on the cloud platform " + platform
						+ ", and the coordination database is in the memory of this JVM. Every instance would own all shards.",
						"Set 'spring.datasource.url' to a shared database, or 'sm.coordination.type' to local if there is only one instance.");
			}
			LoggerFactory.getLogger(JdbcCoordinationConfiguration.class)
				.warn("The coordination database is in the memory of this JVM, so every instance owns all shards. "
						+ "Set 'spring.datasource.url' to a shared database before you start a second instance.");
		}
		try {
			return new JdbcCoordinationStore(new JdbcCoordinationStore.Settings(dataSource, schema.prefix(),
					schema.create(), RequestTimeout.of(coordination.sessionTtl()), jdbc.pollInterval()));
		}
		catch (IllegalArgumentException ex) {
			throw new StartFailureException(String.valueOf(ex.getMessage()),
					"Correct the properties below 'sm.coordination.jdbc'.");
		}
	}

	/** The data source with the configured name, else the only or the primary one. */
	static DataSource dataSource(ListableBeanFactory beans, @Nullable String name) {
		List<String> names = List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, DataSource.class));
		if (StringUtils.hasText(name)) {
			if (!beans.containsBean(name) || !beans.isTypeMatch(name, DataSource.class)) {
				throw new StartFailureException("There is no DataSource bean '" + name + "'; there are " + names + ".",
						"Set '" + DATA_SOURCE + "' to the name of a DataSource bean.");
			}
			return beans.getBean(name, DataSource.class);
		}
		DataSource only = beans.getBeanProvider(DataSource.class).getIfUnique();
		if (only != null) {
			return only;
		}
		if (names.isEmpty()) {
			throw new StartFailureException("Coordination is 'jdbc', and the application has no DataSource.",
					"Add org.springframework.boot:spring-boot-starter-jdbc and the database's driver, and set"
							+ " 'spring.datasource.url'.");
		}
		throw new StartFailureException("There are several DataSource beans " + names + ", and none is primary.",
				"Set '" + DATA_SOURCE + "' to the name of the one that coordination uses.");
	}

}
