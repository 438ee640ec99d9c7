package dev.sm.docs;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.docs.Accounts.Booking;
import dev.sm.docs.Accounts.Receipt;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

@SmTest(value = Accounts.class, participants = 2)
@SpringBootTest(classes = AccountsTests.Database.class)
@Tag("full")
class AccountsTests {

	@Test
	void aRetriedBookingCountsOnce(SimulatedCluster cluster, @Autowired JdbcTemplate jdbc) {
		Accounts accounts = cluster.ownerOfKey("shop").bean(Accounts.class);
		accounts.book("shop", new Booking("north", 1, 100));
		Receipt receipt = accounts.book("shop", new Booking("south", 1, -30));
		accounts.book("shop", new Booking("north", 2, -20));
		assertThat(accounts.book("shop", new Booking("south", 1, -30))).isEqualTo(receipt);
		assertThatIllegalStateException().isThrownBy(() -> accounts.book("shop", new Booking("north", 1, 100)));
		cluster.settle();
		assertThat(jdbc.queryForList("select cents from journal where account = 'shop'", Integer.class))
			.containsExactlyInAnyOrder(100, -30, -20);
	}

	@Test
	void aRefusedBookingStaysRefusedAfterADeposit(SimulatedCluster cluster, @Autowired JdbcTemplate jdbc) {
		Accounts accounts = cluster.ownerOfKey("bar").bean(Accounts.class);
		assertThat(accounts.book("bar", new Booking("south", 1, -30)).accepted()).isFalse();
		accounts.book("bar", new Booking("north", 1, 100));
		assertThat(accounts.book("bar", new Booking("south", 1, -30)).accepted()).isFalse();
		assertThat(accounts.book("bar", new Booking("south", 2, -100)).accepted()).isTrue();
		cluster.settle();
		assertThat(jdbc.queryForList("select cents from journal where account = 'bar'", Integer.class))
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
