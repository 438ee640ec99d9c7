package dev.sm.internal.cache.pool;

import java.time.Duration;
import java.util.List;
import java.util.UUID;

import dev.sm.internal.storage.jdbc.JdbcNodeFactory;
import dev.sm.storage.NodeFactory;
import org.junit.jupiter.api.Tag;

/**
 * Loads of several instances that share a database.
 */
@Tag("full")
class JdbcLoadTests extends LoadContractTests {

	private final String name = UUID.randomUUID().toString();

	@Override
	protected List<String> urls() {
		return List.of("jdbc:h2:mem:" + this.name + ";DB_CLOSE_DELAY=10");
	}

	@Override
	protected NodeFactory[] factories() {
		return new NodeFactory[] { new JdbcNodeFactory(new JdbcNodeFactory.Settings(null, 8, Duration.ofMinutes(1)),
				() -> "sm_", (anyNode) -> null) };
	}

}
