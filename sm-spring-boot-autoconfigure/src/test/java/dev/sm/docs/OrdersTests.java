package dev.sm.docs;

import java.time.Duration;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

import static org.mockito.Mockito.verify;

@Tag("full")
// tag::test[]
@SmTest(value = Orders.class, participants = 2)
@SpringBootTest(classes = OrdersTests.Database.class)
class OrdersTests {

	@MockitoBean
	Orders.Mailer mailer;

	@Test
	void anUnpaidOrderExpiresThoughItsOwnerHasCrashed(SimulatedCluster cluster) {
		cluster.ownerOfKey("o1").bean(Orders.class).place("o1", "ada");
		cluster.ownerOfKey("o1").kill();
		cluster.advance(Duration.ofMinutes(30));
		verify(this.mailer).send("ada", "Your order o1 has expired");
	}
	// end::test[]

	static class Database {

		@Bean
		HikariDataSource dataSource() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:orders");
			return pool;
		}

		@Bean
		JdbcTransactionManager transactionManager(DataSource dataSource) {
			return new JdbcTransactionManager(dataSource);
		}

	}

	// tag::test[]

}
// end::test[]
