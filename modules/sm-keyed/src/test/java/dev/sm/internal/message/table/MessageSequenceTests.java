package dev.sm.internal.message.table;

import java.util.List;

import dev.sm.fixture.DatabaseServerFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

@Tag("full")
class MessageSequenceTests {

	private final DatabaseServerFixture server = DatabaseServerFixture.postgreSql();

	private final TableFixture owner = new TableFixture(this.server, "order_");

	@AfterEach
	void clear() {
		this.owner.jdbc.execute("truncate order_message; alter sequence order_message_seq_seq cache 1");
		this.owner.close();
	}

	@ParameterizedTest
	@ValueSource(strings = { "alter table order_message alter seq restart", "select setval('order_message_seq_seq', 1)",
			"alter table order_message alter seq set cache 100" })
	void nextSendRepairsTheSequence(String damage) {
		try (TableFixture other = new TableFixture(this.server, "order_")) {
			this.owner.jdbc.execute("select setval('order_message_seq_seq', 500)");
			this.owner.send("ada", "1");
			other.send("ada", "2");
			this.owner.jdbc.execute(damage);
			this.owner.table.database().inTransaction(() -> this.owner.send("ada", "3"));
			other.send("ada", "4");
			this.owner.send("ada", "5");
		}
		assertThat(stored()).containsExactly("1", "2", "3", "4", "5");
	}

	@ParameterizedTest
	@ValueSource(strings = { "restart", "cache 100" })
	void senderWhoMayNotRepairIsRefusedAndGetsTheStatement(String damage) {
		this.owner.jdbc.execute(
				"create role sender; grant usage on schema public to sender; grant select, insert, update, delete on all tables in schema public to sender");
		try (TableFixture sender = new TableFixture(this.server, "order_", "set role sender")) {
			this.owner.jdbc.execute("select setval('order_message_seq_seq', 500)");
			this.owner.send("ada", "1");
			sender.send("ada", "2");
			this.owner.jdbc.execute("alter sequence order_message_seq_seq " + damage);
			Throwable refusal = catchThrowable(() -> sender.send("ada", "refused"));
			assertThat(refusal).hasMessageContaining("The sequence public.order_message_seq_seq");
			this.owner.jdbc.execute(refusal.getMessage().replaceFirst(".*Run this as its owner: ", ""));
			sender.send("ada", "3");
			assertThat(stored()).containsExactly("1", "2", "3");
		}
		finally {
			this.owner.jdbc.execute("drop owned by sender; drop role sender");
		}
	}

	@Test
	void sendThatWouldOvertakeAnImportedRowFailsAndTheNextRepairs() {
		this.owner.send("ada", "imported");
		this.owner.jdbc.update("update order_message set seq = seq + 500");
		assertThatIllegalStateException().isThrownBy(() -> this.owner.send("ada", "refused"))
			.withMessageContaining("Send it again");
		this.owner.send("ada", "new");
		assertThat(stored()).containsExactly("imported", "new");
	}

	private List<String> stored() {
		return this.owner.jdbc.queryForList("select convert_from(payload, 'UTF8') from order_message order by seq",
				String.class);
	}

}
