package dev.sm.docs;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;

@SmTest(value = Accounts.class, participants = 2)
@SpringBootTest(classes = AccountsTests.Database.class)
@Tag("full")
class AccountsTests {

	@Test
	void onlyAcceptedBookingsReachTheJournal(SimulatedCluster cluster, @Autowired JdbcTemplate jdbc) {
		Accounts accounts = cluster.ownerOfKey("shop").bean(Accounts.class);
		assertThat(accounts.book("shop", 100)).isTrue();
		assertThat(accounts.book("shop", -130)).isFalse();
		assertThat(accounts.book("shop", -100)).isTrue();
		cluster.settle();
		assertThat(jdbc.queryForList("select cents from journal where account = 'shop'", Integer.class))
			.containsExactlyInAnyOrder(100, -100);
	}

	static class Database extends OrdersTests.Database {

		@Bean
		@Override
		HikariDataSource dataSource() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:accounts");
			return pool;
		}

		@Bean
		JdbcTemplate jdbc(HikariDataSource pool) {
			JdbcTemplate jdbc = new JdbcTemplate(pool);
			jdbc.execute("create table journal (account varchar(20), cents bigint)");
			return jdbc;
		}

	}

}
