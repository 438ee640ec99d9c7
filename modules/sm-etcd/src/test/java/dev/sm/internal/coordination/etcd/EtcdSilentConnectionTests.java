package dev.sm.internal.coordination.etcd;

import java.net.URI;
import java.time.Duration;
import java.util.List;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Session;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.TcpProxyFixture;
import dev.sm.testkit.StoreMirror;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static dev.sm.internal.coordination.etcd.EtcdFaultTests.awaitReady;
import static dev.sm.internal.coordination.etcd.EtcdFaultTests.resultOf;
import static org.assertj.core.api.Assertions.assertThat;

/**
 * Connections that die without anybody being told: without care they would last for the
 * quarter of an hour in which TCP gives up.
 */
@Tag("full")
class EtcdSilentConnectionTests {

	private final EtcdServer server = EtcdServer.started();

	private final TcpProxyFixture proxy = TcpProxyFixture.start(this.server.endpoint().getPort());

	private final EtcdCoordinationStore store = new EtcdCoordinationStore(new EtcdCoordinationStore.Settings(
			List.of(URI.create("http://127.0.0.1:" + this.proxy.port())), null, null, null, Duration.ofSeconds(1)));

	private final EtcdCoordinationStore other = new EtcdCoordinationStore(this.server.settings(Duration.ofSeconds(5)));

	@BeforeEach
	void connect() {
		awaitReady(this.store);
	}

	@AfterEach
	void closeAll() {
		this.store.close();
		this.other.close();
		this.proxy.close();
		this.server.close();
	}

	@Test
	void callsFindANewConnectionAndTakeTheWatchesWithThem() {
		Session session = resultOf(this.store.openSession(Duration.ofSeconds(20)));
		try (StoreMirror mirror = new StoreMirror(this.store, "/k").start()) {
			this.proxy.hold();
			eventually(5).until(() -> resultOf(session.renew()) == null);
			put("v");
			eventually(5)
				.untilAsserted(() -> assertThat(mirror.entries()).extracting(Entry::value).containsExactly("v"));
			assertThat(mirror.gaps()).isZero();
		}
	}

	@Test
	void watchNoticesByItself() {
		try (StoreMirror mirror = new StoreMirror(this.store, "/k").start()) {
			put("v");
			eventually(5).until(() -> !mirror.entries().isEmpty());
			this.proxy.hold();
			put("w");
			eventually(8)
				.untilAsserted(() -> assertThat(mirror.entries()).extracting(Entry::value).containsExactly("w"));
			assertThat(mirror.gaps()).isZero();
		}
	}

	private ConditionFactory eventually(int seconds) {
		return Awaitility.await()
			.atMost(Duration.ofSeconds(seconds))
			.pollInterval(Duration.ofMillis(20))
			.ignoreException(CoordinationException.class);
	}

	private void put(String value) {
		resultOf(this.other.commit(Transaction.builder().put("/k", value).build()));
	}

}
