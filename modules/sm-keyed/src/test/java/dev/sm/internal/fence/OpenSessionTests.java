package dev.sm.internal.fence;

import java.sql.SQLException;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.ownership.LosableShard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A request with open-in-view has a changed entity, which any commit would flush.
 * Hibernate takes seconds to start, so a small session stands in for it here.
 * {@link JpaFenceTests} uses the real one.
 */
class OpenSessionTests {

	private static final String SESSION_FACTORY = "session factory";

	private final TestDatabase database = new TestDatabase(Dialect.H2, FencedInstance.SCHEMA);

	private final Session session = new Session();

	private final FencedInstance instance = new FencedInstance(new FlushingManager());

	@BeforeEach
	void beginRequest() {
		TransactionSynchronizationManager.bindResource(SESSION_FACTORY, this.session);
	}

	@AfterEach
	void endRequest() throws SQLException {
		TransactionSynchronizationManager.unbindResource(SESSION_FACTORY);
		this.database.close();
	}

	@Test
	void pendingChangeIsFlushedByTheFencedWorkAndNotWhenTheEpochIsRaised() {
		this.instance.fence.run(new LosableShard("7", 1), () -> {
			assertThat(this.instance.epochs()).containsExactly(1L);
			assertThat(this.instance.written()).isZero();
		});
		assertThat(this.instance.written()).isOne();
	}

	@Test
	void statementsInAnIdleSessionDoNotCommitItsPendingChange() {
		assertThat(this.instance.fence.transactions().inIdleSession(() -> "done")).isEqualTo("done");
		assertThat(this.instance.written()).isZero();
	}

	@Test
	void sessionIsIdleOnlyBetweenTransactions() {
		assertThat(this.instance.fence.transactions().hasIdleSession()).isTrue();
		assertThat(this.instance.fence.transactions().inTransaction(this.instance.fence.transactions()::hasIdleSession))
			.isFalse();
	}

	/** Has the properties by which sm finds and controls Hibernate's session. */
	public static final class Session {

		private String flushMode = "AUTO";

		public Session getEntityManager() {
			return this;
		}

		public String getHibernateFlushMode() {
			return this.flushMode;
		}

		public void setHibernateFlushMode(String flushMode) {
			this.flushMode = flushMode;
		}

	}

	@SuppressWarnings("serial")
	private final class FlushingManager extends JdbcTransactionManager {

		FlushingManager() {
			super(OpenSessionTests.this.database);
		}

		@Override
		public Object getResourceFactory() {
			return SESSION_FACTORY;
		}

		@Override
		protected void doCommit(DefaultTransactionStatus status) {
			if (OpenSessionTests.this.session.getHibernateFlushMode().equals("AUTO")) {
				OpenSessionTests.this.instance.write();
			}
			super.doCommit(status);
		}

	}

}
