package dev.sm.internal.fence;

import java.sql.SQLException;

import javax.sql.DataSource;

import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanWrapper;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;

/**
 * Finds the data source of a transaction manager, and detects lazy and routing data
 * sources.
 */
public final class DataSources {

	private DataSources() {
	}

	/**
	 * Returns the data source of a transaction manager, or {@code null} if the manager
	 * has no data source or does not support listeners. The property is read by
	 * reflection, because the managers for JDBC, JPA and Hibernate have no common type
	 * that declares it.
	 */
	public static @Nullable DataSource of(PlatformTransactionManager manager) {
		BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(manager);
		if (!(manager instanceof ConfigurableTransactionManager) || !properties.isReadableProperty("dataSource")) {
			return null;
		}
		return (properties.getPropertyValue("dataSource") instanceof DataSource dataSource) ? dataSource : null;
	}

	/**
	 * Whether a data source defers fetching the real connection until the first
	 * statement.
	 */
	public static boolean isLazy(DataSource dataSource) {
		return wraps(dataSource, LazyConnectionDataSourceProxy.class);
	}

	/** Whether a data source routes among several databases, such as one per tenant. */
	static boolean isRouting(DataSource dataSource) {
		return wraps(dataSource, AbstractRoutingDataSource.class);
	}

	private static boolean wraps(DataSource dataSource, Class<? extends DataSource> type) {
		try {
			return dataSource.isWrapperFor(type);
		}
		catch (SQLException | RuntimeException ex) {
			return false;
		}
	}

}
