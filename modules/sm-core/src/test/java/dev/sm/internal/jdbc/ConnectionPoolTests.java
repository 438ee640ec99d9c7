package dev.sm.internal.jdbc;

import java.sql.DriverManager;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

import com.zaxxer.hikari.metrics.IMetricsTracker;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.catchException;
import static org.awaitility.Awaitility.await;

class ConnectionPoolTests {

	private static final Duration WAIT = Duration.ofMillis(250);

	@Test
	void poolThatIsClosedWhileItStartsLeavesNoThread() {
		ConnectionPool pool = new ConnectionPool("sm-closed-early", () -> DriverManager.getConnection("jdbc:h2:mem:"),
				1, WAIT, WAIT);
		pool.setMetricsTrackerFactory((name, statistics) -> {
			pool.close();
			return new IMetricsTracker() {
			};
		});
		catchException(() -> pool.getConnection().close());
		await().untilAsserted(() -> assertThat(Thread.getAllStackTraces().keySet())
			.noneMatch((thread) -> thread.getName().startsWith("sm-closed-early")));
	}

	@Test
	void failedLoginIsReportedAndRepeated() {
		AtomicBoolean up = new AtomicBoolean();
		try (ConnectionPool pool = new ConnectionPool("sm-restart",
				() -> DriverManager.getConnection(up.get() ? "jdbc:h2:mem:" : "jdbc:none:"), 1, WAIT, WAIT)) {
			await().untilAsserted(() -> assertThatException().isThrownBy(pool::getConnection)
				.withStackTraceContaining("No suitable driver"));
			up.set(true);
			await().ignoreExceptions().untilAsserted(() -> pool.getConnection().close());
		}
	}

}
