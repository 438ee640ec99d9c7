package dev.sm.internal.storage.jdbc;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.internal.schema.Schema;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchException;

class JdbcConnectionsTests {

	@Test
	void aPoolThatIsClosedWhileItStartsLeavesNoThread() {
		AtomicReference<JdbcConnections> connections = new AtomicReference<>();
		DriverManagerDataSource database = new DriverManagerDataSource("jdbc:h2:mem:closed-early") {

			@Override
			public void setLoginTimeout(int seconds) {
				connections.get().close();
			}

		};
		connections.set(new JdbcConnections("closed-early", database, "select 1", Duration.ofSeconds(5), 1,
				new Schema("SM_", false)));
		catchException(() -> connections.get().command().close());
		Awaitility.await()
			.untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
				.noneMatch((thread) -> thread.getName().startsWith("sm-closed-early")));
	}

}
