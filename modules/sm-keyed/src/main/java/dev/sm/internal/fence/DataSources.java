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

/** Finds the data source of a transaction manager, and tells what kind it is. */
public final class DataSources {

	private DataSources() {
	}

	/**
	 * Returns a manager's data source, or {@code null} if it has none or accepts no
	 * listeners. The property is read by reflection, because the managers of JDBC, JPA
	 * and Hibernate have no common type that declares it.
	 */
	public static @Nullable DataSource of(PlatformTransactionManager manager) {
		BeanWrapper properties = PropertyAccessorFactory.forBeanPropertyAccess(manager);
		if (!(manager instanceof ConfigurableTransactionManager) || !properties.isReadableProperty("dataSource")) {
			return null;
		}
		return (properties.getPropertyValue("dataSource") instanceof DataSource dataSource) ? dataSource : null;
	}

	/** Whether a data source gets the real connection only at the first statement. */
	public static boolean isLazy(DataSource dataSource) {
		return wraps(dataSource, LazyConnectionDataSourceProxy.class);
	}

	/** Whether a data source chooses among several databases, as for tenants. */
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
