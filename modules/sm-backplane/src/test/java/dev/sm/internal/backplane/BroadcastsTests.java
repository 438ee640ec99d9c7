package dev.sm.internal.backplane;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import dev.sm.backplane.Broadcasts;
import dev.sm.backplane.Topic;
import dev.sm.json.ValueMapper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BroadcastsTests {

	private static final ValueMapper MAPPER = new ValueMapper(ValueMapper.builder().build());

	private static final byte[] GAP = {};

	private final TestInstances instances = new TestInstances();

	private final TestInstances.Node a = this.instances.add("a");

	private final TestInstances.Node b = this.instances.add("b");

	private final List<String> atA = new CopyOnWriteArrayList<>();

	private final List<String> atB = new CopyOnWriteArrayList<>();

	private final Topic<String> news = subscribe(this.a, this.atA);

	private final DataSource database = new DriverManagerDataSource("jdbc:h2:mem:");

	private final TransactionTemplate transactions = new TransactionTemplate(new JdbcTransactionManager(this.database));

	private static Broadcasts broadcasts(TestInstances.Node node) {
		return new DefaultBroadcasts(node.backplane, MAPPER, () -> CompletableFuture.completedFuture(Map.of()));
	}

	private static Topic<String> subscribe(TestInstances.Node node, List<String> got) {
		return broadcasts(node).topic("news", String.class, got::add, () -> got.add("gap"));
	}

	private static void awaitExactly(List<String> got, String... expected) {
		await().untilAsserted(() -> assertThat(got).containsExactly(expected));
	}

	private void advanceClockUntil(BooleanSupplier done) {
		await().until(() -> {
			this.instances.advanceClock(Duration.ofSeconds(3));
			return done.getAsBoolean();
		});
	}

	@BeforeEach
	void start() {
		this.instances.stopClock();
		subscribe(this.b, this.atB);
		this.instances.start();
	}

	@AfterEach
	void stop() {
		this.instances.close();
	}

	@Test
	void eachInstanceGetsAllMessagesInOrderThroughACutAndAStop() {
		String[] messages = IntStream.range(0, 1000).mapToObj(Integer::toString).toArray(String[]::new);
		for (int i = 0; i < messages.length; i++) {
			this.a.setReachable(i < 300 || i > 600);
			this.news.publish(messages[i]);
		}
		awaitExactly(this.atA, messages);
		this.a.stop();
		awaitExactly(this.atB, messages);
		assertThatIllegalStateException().isThrownBy(() -> this.news.publish("late"))
			.withMessageContaining("has stopped");
	}

	@Test
	void aStartingInstanceGetsWhatWasPublishedSinceItSubscribed() {
		List<String> got = new CopyOnWriteArrayList<>();
		subscribe(this.instances.add("c"), got).publish("from a constructor");
		this.news.publish("during the start");
		awaitExactly(this.atB, "during the start");
		assertThat(got).isEmpty();
		this.instances.start();
		awaitExactly(got, "from a constructor", "during the start");
		awaitExactly(this.atB, "during the start", "from a constructor");
	}

	@Test
	void contentThatAnInstanceLacksIsAGap() {
		record First(long price) {
		}
		record Added(long price, long discount) {
		}
		List<String> got = new CopyOnWriteArrayList<>();
		TestInstances.Node former = this.instances.add("c");
		TestInstances.Node next = this.instances.add("d");
		broadcasts(former).topic("prices", First.class, (price) -> got.add("" + price.price()), () -> got.add("gap"));
		Topic<Added> prices = broadcasts(next).topic("prices", Added.class, (price) -> {
		}, () -> {
		});
		this.instances.start();
		prices.publish(new Added(100, 0));
		prices.publish(new Added(200, 30));
		awaitExactly(got, "100", "gap");
	}

	@Test
	void aPausedInstanceIsToldOfAGapAndGetsNoMessageTwice() {
		this.news.publish("before");
		awaitExactly(this.atB, "before");
		this.b.stop();
		this.instances.advanceClock(Duration.ofMillis(1));
		this.b.setReachable(true);
		this.instances.start();
		this.news.publish("after");
		awaitExactly(this.atB, "before", "gap", "after");
	}

	@Test
	void aNewInstanceGetsNeitherMessagesNorGapsFromBeforeItSubscribed() {
		this.news.publish("before");
		this.a.backplane.publish("news", GAP);
		this.instances.advanceClock(Duration.ofMillis(1));
		List<String> got = new CopyOnWriteArrayList<>();
		subscribe(this.instances.add("c"), got);
		this.instances.start();
		this.news.publish("after");
		awaitExactly(got, "after");
	}

	@Test
	void aSenderThatHasCrashedBetweenTheSubscriptionAndTheJoinIsAGap() {
		List<String> got = new CopyOnWriteArrayList<>();
		new DefaultBroadcasts(this.instances.add("c").backplane, MAPPER,
				() -> CompletableFuture.completedFuture(Map.of("crashed", "crashed")))
			.topic("news", String.class, got::add, () -> got.add("gap"));
		CompletableFuture<Void> start = CompletableFuture.runAsync(this.instances::start);
		advanceClockUntil(() -> start.isDone() && !got.isEmpty());
		assertThat(got).containsExactly("gap");
	}

	@Test
	void aStopThatATransactionOutlastsIsAGap() {
		this.transactions.executeWithoutResult((status) -> {
			this.news.publish("too late");
			advanceClockUntil(CompletableFuture.runAsync(this.a::stop)::isDone);
		});
		advanceClockUntil(() -> !this.atB.isEmpty());
		assertThat(this.atB).containsExactly("gap");
	}

	@Test
	void onlyWhatIsCommittedLeaves() {
		this.transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
		Runnable rollBack = () -> this.transactions.executeWithoutResult((status) -> {
			this.news.publish("rolled back");
			status.setRollbackOnly();
		});
		rollBack.run();
		this.transactions.executeWithoutResult((status) -> {
			TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
				@Override
				public void afterCommit() {
					BroadcastsTests.this.news.publish("after commit");
				}

				@Override
				public void afterCompletion(int status) {
					BroadcastsTests.this.news.publish("after completion");
				}
			});
			this.news.publish("committed");
			rollBack.run();
			CompletableFuture.runAsync(() -> this.news.publish("outside")).join();
		});
		awaitExactly(this.atB, "outside", "committed", "after commit", "after completion");
	}

	@Test
	void aCommitWithAnUnknownOutcomeIsAGap() {
		assertThatException().isThrownBy(() -> this.transactions.executeWithoutResult((status) -> {
			this.news.publish("perhaps");
			JdbcUtils.closeConnection(DataSourceUtils.getConnection(this.database));
		}));
		awaitExactly(this.atA, "gap");
		awaitExactly(this.atB, "gap");
	}

	@Test
	void aCommitThatFailsAfterItHasArrivedIsAGap() {
		// JpaTransactionManager does this if the connection breaks before the answer
		this.transactions.setTransactionManager(new JdbcTransactionManager(this.database) {
			@Override
			protected void doCommit(DefaultTransactionStatus status) {
				super.doCommit(status);
				throw new DataAccessResourceFailureException("no answer");
			}
		});
		new CommitPostProcessor().postProcessAfterInitialization(this.transactions.getTransactionManager(), "manager");
		TransactionSynchronization lastMoment = new TransactionSynchronization() {
			@Override
			public void beforeCommit(boolean readOnly) {
				BroadcastsTests.this.news.publish("committed");
			}
		};
		assertThatException().isThrownBy(() -> this.transactions
			.executeWithoutResult((status) -> TransactionSynchronizationManager.registerSynchronization(lastMoment)));
		awaitExactly(this.atB, "gap");
	}

	@Test
	void aStopWaitsForATransactionThatHasPublished() throws Exception {
		Thread stop = new Thread(this.a::stop);
		this.transactions.executeWithoutResult((status) -> {
			this.news.publish("last");
			stop.start();
			await().until(() -> stop.getState() == Thread.State.TIMED_WAITING);
		});
		stop.join();
		awaitExactly(this.atB, "last");
	}

	@Test
	void aMessageThatIsTooLargeFailsItsPublisher() {
		Runnable check = () -> assertThatIllegalArgumentException()
			.isThrownBy(() -> this.news.publish("x".repeat(1024 * 1024)))
			.withMessageContaining("'news' has 1048578 bytes");
		check.run();
		this.transactions.executeWithoutResult((status) -> check.run());
	}

	@Test
	void aSlowListenerLosesOnlyItsOwnMessagesAndIsTold() {
		CompletableFuture<Void> release = new CompletableFuture<>();
		List<String> got = new CopyOnWriteArrayList<>();
		this.a.backplane.subscribe("slow", (message) -> {
			release.join();
			got.add("message");
		}, () -> got.add("gap"));
		for (int i = 0; i < 18; i++) {
			this.a.backplane.publish("slow", new byte[1_000_000]);
		}
		this.news.publish("other topic");
		awaitExactly(this.atA, "other topic");
		awaitExactly(this.atB, "other topic");
		this.instances.advanceClock(Duration.ofMillis(1));
		assertThat(this.a.backplane.status().listenerLag()).containsKey("slow");
		assertThat(this.a.backplane.status().gaps()).isEqualTo(Map.of("slow", 1L));
		release.complete(null);
		awaitExactly(got, "message", "gap", "message");
	}

	@Test
	void aMessageThatFailsIsAGapWhoseHandlerIsRepeated() {
		List<String> got = new CopyOnWriteArrayList<>();
		broadcasts(this.b).topic("news", Integer.class, (number) -> got.add("number"), () -> {
			got.add("gap");
			if (got.size() < 3) {
				throw new AssertionError("the database is away");
			}
		});
		this.news.publish("no number");
		await().until(() -> !got.isEmpty());
		this.news.publish("7");
		awaitExactly(got, "gap", "gap", "gap", "number");
		awaitExactly(this.atB, "no number", "7");
	}

	@Test
	void namesOfSmAreReserved() {
		assertThatIllegalArgumentException()
			.isThrownBy(() -> broadcasts(this.a).topic(Backplane.CACHES, String.class, this.atA::add, this.atA::clear));
	}

}
