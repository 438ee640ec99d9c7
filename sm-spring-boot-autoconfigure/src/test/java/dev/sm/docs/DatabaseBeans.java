package dev.sm.docs;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.SmTransactionAutoConfiguration;
import dev.sm.fixture.ApplicationProcesses;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;

/**
 * What the applications of {@link ApplicationProcesses} have: a database, and sm.
 */
@Configuration(proxyBeanMethods = false)
@ImportAutoConfiguration({ SmAutoConfiguration.class, SmTransactionAutoConfiguration.class })
@EnableTransactionManagement
class DatabaseBeans {

	@Bean
	HikariDataSource dataSource(@Value("${database}") String url) {
		HikariDataSource dataSource = new HikariDataSource();
		dataSource.setJdbcUrl(url);
		return dataSource;
	}

	@Bean
	JdbcTransactionManager transactionManager(DataSource dataSource) {
		return new JdbcTransactionManager(dataSource);
	}

	@Bean
	JdbcClient jdbc(DataSource dataSource) {
		return JdbcClient.create(dataSource);
	}

}
