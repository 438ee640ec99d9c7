package dev.sm.docs;

import java.time.Duration;
import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.testkit.SimulatedCluster;
import dev.sm.testkit.SmTest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.simple.JdbcClient;

import static org.assertj.core.api.Assertions.assertThat;

/** The examples of the guide to hot rows. The account 7 starts with 100 credits. */
@SmTest(value = { LockedCredits.class, Credits.class, Charges.class, Reservations.class, Customers.class },
		participants = 2)
@SpringBootTest(classes = HotRowTests.Database.class)
@Tag("full")
class HotRowTests {

	@Autowired
	JdbcTemplate jdbc;

	@BeforeEach
	void openAccount() {
		this.jdbc.execute("delete from charge; delete from account; insert into account values (7, 100)");
	}

	private List<Long> credits() {
		return this.jdbc.queryForList("select credits from account", Long.class);
	}

	private List<String> journal() {
		return this.jdbc.queryForList("select request from charge order by request", String.class);
	}

	private static <T> T bean(SimulatedCluster cluster, Class<T> type) {
		return cluster.ownerOfKey("7").bean(type);
	}

	@Test
	void theOldAndTheNewMethodShareAnAccount(SimulatedCluster cluster) {
		assertThat(bean(cluster, Credits.class).charge(7, 30)).isTrue();
		assertThat(bean(cluster, LockedCredits.class).charge(7, 50)).isTrue();
		assertThat(bean(cluster, Credits.class).charge(7, 30)).isFalse();
		assertThat(bean(cluster, LockedCredits.class).charge(7, 30)).isFalse();
		assertThat(credits()).containsExactly(20L);
	}

	@Test
	void aRetriedChargeHasOneLineInTheJournal(SimulatedCluster cluster) {
		assertThat(bean(cluster, Charges.class).charge(7, "a", 60)).isTrue();
		cluster.ownerOfKey("7").kill();
		cluster.settle();
		assertThat(bean(cluster, Charges.class).charge(7, "a", 60)).isTrue();
		assertThat(bean(cluster, Charges.class).charge(7, "b", 60)).isFalse();
		cluster.settle();
		assertThat(journal()).containsExactly("a", "b");
		assertThat(credits()).containsExactly(40L);
	}

	@Test
	void anIdOfTheOldMethodIsNotChargedAgain(SimulatedCluster cluster) {
		this.jdbc.update("insert into charge values (7, 'old', 10, true)");
		assertThat(bean(cluster, Charges.class).chargeUnlessStored(7, "old", 10)).isTrue();
		assertThat(bean(cluster, Charges.class).chargeUnlessStored(7, "new", 1)).isTrue();
		assertThat(credits()).containsExactly(99L);
	}

	@Test
	void aReservationIsCapturedOrGivenBack(SimulatedCluster cluster) {
		Reservations reservations = bean(cluster, Reservations.class);
		assertThat(reservations.reserve("7", "captured", 10)).isTrue();
		assertThat(reservations.reserve("7", "late", 50)).isTrue();
		assertThat(reservations.reserve("7", "too much", 50)).isFalse();
		assertThat(reservations.capture("7", "captured")).isTrue();
		assertThat(this.jdbc.queryForList("select id from sm_test_message")).hasSize(1);
		cluster.advance(Duration.ofMinutes(16));
		assertThat(reservations.capture("7", "late")).isFalse();
		assertThat(credits()).containsExactly(90L);
	}

	@Test
	void anErasedCustomerGetsNoFurtherRow(SimulatedCluster cluster) {
		bean(cluster, Reservations.class).reserve("7", "open", 10);
		bean(cluster, Charges.class).charge(7, "a", 1);
		bean(cluster, Customers.class).erase(7);
		cluster.advance(Duration.ofMinutes(16));
		assertThat(journal()).isEmpty();
		assertThat(credits()).isEmpty();
		assertThat(this.jdbc.queryForList("select id from sm_test_message")).isEmpty();
	}

	static class Database extends OrdersTests.Database {

		@Bean
		@Override
		HikariDataSource dataSource() {
			HikariDataSource pool = new HikariDataSource();
			pool.setJdbcUrl("jdbc:h2:mem:hot-rows");
			return pool;
		}

		@Bean
		JdbcTemplate jdbc(HikariDataSource pool) {
			JdbcTemplate jdbc = new JdbcTemplate(pool);
			jdbc.execute("create table account (id bigint primary key, credits bigint not null)");
			jdbc.execute("create table charge (account bigint, request varchar(20), amount bigint, accepted boolean)");
			return jdbc;
		}

		@Bean
		JdbcClient jdbcClient(JdbcTemplate jdbc) {
			return JdbcClient.create(jdbc);
		}

	}

}
