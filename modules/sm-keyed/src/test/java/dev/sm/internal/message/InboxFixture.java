package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.internal.concurrent.ManualScheduler;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.ShortLimit;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.schema.Schema;
import dev.sm.json.ValueMapper;
import dev.sm.message.Inboxes;
import io.micrometer.observation.ObservationRegistry;

import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

import static org.assertj.core.api.Assertions.assertThatNoException;

/**
 * The inboxes of an instance that owns the only shard, on H2. Listeners run on the test's
 * thread, when it calls {@link #runFor}. A listener that calls that method itself stands
 * for a slow one, beside which other work goes on.
 */
final class InboxFixture implements MessageRuntime.Cluster, AutoCloseable {

	static final Schema SCHEMA = new Schema("sm_", true);

	static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

	private static final ValueMapper MAPPER = new ValueMapper(ValueMapper.builder().build());

	private final ManualScheduler scheduler = new ManualScheduler();

	final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

	final KeyTraffic traffic = new KeyTraffic(this.scheduler::nanoTime);

	final List<String> notices = new ArrayList<>();

	final TransactionTemplate transactions;

	final DatabaseMonitor monitor;

	final MessageTable table;

	/** {@code null} if the test has brought a database without a pool. */
	final HikariDataSource pool;

	MessageRuntime runtime;

	Inboxes inboxes;

	/** The shard that was added last. */
	LosableShard shard;

	boolean losesNotices;

	/** Completes when the handlers have added the next shards. */
	CompletableFuture<Boolean> added = CompletableFuture.completedFuture(true);

	private final Map<String, Integer> ownWorkers;

	private long lastEpoch;

	/** Uses a pool of two connections. */
	InboxFixture(Map<String, Integer> ownWorkers) {
		this(ownWorkers, JdbcTransactionManager::new);
	}

	InboxFixture(Map<String, Integer> ownWorkers, Function<DataSource, PlatformTransactionManager> managers) {
		this(poolOfTwo(), ownWorkers, managers);
	}

	InboxFixture(DataSource database) {
		this(database, Map.of(), JdbcTransactionManager::new);
	}

	private InboxFixture(DataSource database, Map<String, Integer> ownWorkers,
			Function<DataSource, PlatformTransactionManager> managers) {
		this.ownWorkers = ownWorkers;
		this.pool = (database instanceof HikariDataSource hikari) ? hikari : null;
		PlatformTransactionManager manager = managers.apply(database);
		if (this.pool != null) {
			ShortLimit.addTo(manager, this.pool);
		}
		this.transactions = new TransactionTemplate(manager);
		JdbcFencedTransactions fence = new JdbcFencedTransactions(List.of(manager), null, SCHEMA,
				Duration.ofSeconds(5));
		this.monitor = new DatabaseMonitor(fence, SCHEMA, this.scheduler::nanoTime);
		this.table = new MessageTable(fence, this.monitor, SCHEMA, "orders");
		start();
	}

	private static HikariDataSource poolOfTwo() {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
		pool.setMaximumPoolSize(2);
		return pool;
	}

	private void start() {
		this.runtime = new MessageRuntime(new MessageRuntime.Settings("orders", POLL_INTERVAL, null, this.ownWorkers),
				this.scheduler, this, new ListeningShards());
		InstantSource time = this::now;
		MessageRuntime.Resources resources = new MessageRuntime.Resources(this.table, this.traffic, MAPPER,
				time.withZone(ZoneOffset.UTC), ObservationRegistry.NOOP, this.beans);
		this.inboxes = this.runtime.inboxes(() -> resources);
		this.beans.registerSingleton("inboxes", this.inboxes);
		addShard();
	}

	/** Replaces the instance by one that has declared no inbox yet. */
	void restart() {
		dropShard();
		this.scheduler.cancelTasks();
		this.beans.destroySingletons();
		start();
	}

	void addShard() {
		addShard(0, 1);
	}

	void addShard(int id, int count) {
		this.shard = new LosableShard("orders", Integer.toString(id), ++this.lastEpoch, this.scheduler::nanoTime, count,
				RetiredShards.NONE);
		this.shard.addedWhen(this.added);
		tell(Event.ADD);
	}

	/** Drops the shard as planned, unless it was lost before. */
	void dropShard() {
		beginDrop();
		this.shard.lose();
	}

	/** Tells the inboxes of a drop, but keeps the shard valid. */
	void beginDrop() {
		tell(Event.DROP);
	}

	private void tell(Event event) {
		ShardLifecycleInterceptor.Call handler = () -> {
		};
		assertThatNoException().isThrownBy(() -> this.runtime.intercept(event, this.shard, handler));
	}

	/** Declares a bean's {@code @InboxListener} method, and returns its publisher. */
	@SuppressWarnings("unchecked")
	ApplicationEventPublisher declareMethod(Object bean, String name) {
		Class<?> type = AopUtils.getTargetClass(bean);
		this.beans.registerSingleton(name, bean);
		ApplicationListener<?> sender = new InboxListenerFactory(this.beans).createApplicationListener(name, type,
				ReflectionUtils.findMethod(type, name, (Class<?>[]) null));
		return (event) -> ((ApplicationListener<ApplicationEvent>) sender)
			.onApplicationEvent(new PayloadApplicationEvent<>(this, event));
	}

	void runDueTasks() {
		runFor(Duration.ZERO);
	}

	/** Lets virtual time pass, and runs the polls and deliveries that come due. */
	void runFor(Duration duration) {
		this.scheduler.runFor(duration);
	}

	/** Lets virtual time pass while nothing runs. */
	void pauseFor(Duration duration) {
		this.scheduler.pauseFor(duration);
	}

	Instant now() {
		return Instant.EPOCH.plusNanos(this.scheduler.nanoTime());
	}

	@Override
	public int shardCount() {
		return this.shard.count();
	}

	@Override
	public void participate() {
	}

	@Override
	public void notifyOwner(String shardId, String notice) {
		this.notices.add(notice);
		if (!this.losesNotices) {
			this.runtime.onNotice(notice);
		}
	}

	@Override
	public void close() {
		if (this.pool != null) {
			this.pool.close();
		}
	}

}
