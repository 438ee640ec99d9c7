package dev.sm.docs;

import java.util.ArrayList;
import java.util.List;

import javax.sql.DataSource;

import dev.sm.docs.Stock.OrderCreated;
import dev.sm.testkit.AutoConfigureInboxes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.transaction.annotation.Transactional;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.doAnswer;

@SpringBootTest(
		classes = { StockTests.Database.class, Stock.class, MailQueue.class, OldEvents.class, TenantAccessor.class })
@Tag("full")
// tag::test[]
@AutoConfigureInboxes
class StockTests {

	@Test
	@Transactional
	void anOrderTakesFromStock(@Autowired ApplicationEventPublisher events) {
		events.publishEvent(new OrderCreated("tea", 3));
		assertThat(quantityOf("tea")).isEqualTo(7);
	}

	// end::test[]
	@Autowired
	JdbcClient jdbc;

	@MockitoBean
	Orders.Mailer mailer;

	@Test
	void aMailIsSentForItsTenant(@Autowired MailQueue mails) {
		List<String> tenants = new ArrayList<>();
		doAnswer((call) -> tenants.add(TenantAccessor.TENANT.get())).when(this.mailer)
			.send("ada@example.com", "Welcome, Ada");
		TenantAccessor.TENANT.set("acme");
		mails.sendWelcome("ada@example.com", "Ada");
		TenantAccessor.TENANT.remove();
		assertThat(tenants).containsExactly("acme");
	}

	@Test
	@Transactional
	void anOldEventCountsOnce(@Autowired OldEvents old) {
		this.jdbc.sql("insert into event_publication values ('old', ?, now(), null)")
			.param("{\"productCode\":\"tea\",\"quantity\":2}")
			.update();
		old.finishOldEvents("old");
		old.finishOldEvents("old");
		assertThat(quantityOf("tea")).isEqualTo(8);
	}

	private int quantityOf(String product) {
		return this.jdbc.sql("select quantity from stock where product_code = ?")
			.param(product)
			.query(Integer.class)
			.single();
	}

	static class Database extends OrdersTests.Database {

		@Bean
		JsonMapper json() {
			return JsonMapper.shared();
		}

		@Bean
		JdbcClient jdbc(DataSource dataSource) {
			JdbcClient jdbc = JdbcClient.create(dataSource);
			jdbc.sql("""
					create table stock as select 'tea' product_code, 10 quantity;
					create table event_publication (listener_id text, serialized_event text,
					  publication_date timestamp, completion_date timestamp)""").update();
			return jdbc;
		}

	}

	// tag::test[]

}
// end::test[]
