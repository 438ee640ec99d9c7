package dev.sm.system.ledger;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import dev.sm.system.launcher.Database;
import dev.sm.system.launcher.Database.Product;
import dev.sm.system.launcher.Fleet;
import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.NetworkFaults;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.Assert;

/**
 * The instances of the ledger and their database, and how each {@link Fault} is caused.
 * Instances reach the database through a proxy, which leads new connections to the
 * primary, as the address of a managed database does.
 */
final class Cluster implements AutoCloseable {

	/** What only the other system tests need. */
	private static final String UNUSED_LIBRARIES = ".*(etcd|grpc|vertx|boot-cache|junit|mockito|-test-).*";

	private static final String REDIS_LIBRARIES = ".*(redis|lettuce|spring-data|boot-data|netty).*";

	private static final List<Path> PRESENT_SM = Jvm.presentSm();

	/** With a distant database, the updates of a hot account meet and share commits. */
	private static final Duration USUAL_DELAY = Duration.ofMillis(1);

	private final Servers otherServers = new Servers();

	private final NetworkFaults proxy = new NetworkFaults();

	private final List<Database> servers = new CopyOnWriteArrayList<>();

	private final List<String> settings = new ArrayList<>();

	private final Path directory;

	private final Fleet fleet;

	private final Jvm jvm;

	private final ClassArchive archive;

	private final Slowdowns slowdowns;

	/** The jar of sm with which the tables and the instances begin. */
	private final List<Path> firstSm;

	private boolean upgraded;

	private Product product;

	/** Is {@code null} if someone else has started the database. */
	private Database primary;

	private Database replica;

	private volatile String url;

	private String proxyUrl;

	private int shards = 8;

	Cluster(Path directory, Store store, @Nullable String earlierSm, Journal journal) {
		this.directory = directory;
		String unused = (store == Store.REDIS) ? UNUSED_LIBRARIES : UNUSED_LIBRARIES + "|" + REDIS_LIBRARIES;
		this.jvm = Jvm.of(LedgerApplication.class, (library) -> !library.matches(unused)).small();
		this.firstSm = (earlierSm != null) ? Jvm.entries(earlierSm) : PRESENT_SM;
		this.archive = new ClassArchive(this.jvm.replacing(PRESENT_SM, this.firstSm));
		this.fleet = new Fleet(this.archive.jvm(), directory);
		this.slowdowns = new Slowdowns(this.fleet, this::jdbc, journal);
		this.settings.addAll(List.of("--spring.application.name=ledger", "--ledger.directory=" + directory,
				"--sm.coordination.type=" + store.name().toLowerCase(Locale.ROOT)));
		this.settings.addAll(List.of("--management.endpoints.web.exposure.include=health,keys,inboxes",
				"--management.endpoint.keys.access=unrestricted", "--management.endpoint.inboxes.access=unrestricted"));
		this.settings
			.addAll(List.of("--spring.jpa.open-in-view=false", "--spring.flyway.locations=filesystem:" + migrations()));
		this.settings.add("--sm.backplane.caches.names=prices");
		if (earlierSm != null) {
			// a bean that uses what the earlier sm lacks has @Profile("!upgrade")
			this.settings.add("--spring.profiles.active=upgrade");
		}
		else {
			// one bucket counts the groups of one caller, for the whole life of a process
			this.settings.addAll(List.of("--management.metrics.distribution.slo." + Tills.GROUP_SIZE + "=1",
					"--management.metrics.distribution.expiry." + Tills.GROUP_SIZE + "=1d"));
		}
		if (store == Store.REDIS) {
			this.settings.add("--spring.data.redis.port=" + this.otherServers.redis());
			this.settings.add("--spring.data.redis.repositories.enabled=false");
		}
		Runtime.getRuntime().addShutdownHook(new Thread(this::close));
	}

	/**
	 * Starts the instances on a database, which is a JDBC URL or the name of a product to
	 * start.
	 * @param setup SQL to run on the new tables
	 */
	void start(String database, @Nullable String setup) throws IOException {
		if (database.startsWith("jdbc:")) {
			this.url = database;
		}
		else {
			this.product = Product.valueOf(database.toUpperCase(Locale.ROOT));
			this.primary = newServer();
			this.primary.start();
			this.url = this.primary.url();
		}
		Assert.state(!Tables.exist(jdbc()), "The ledger needs an empty database");
		Tables.writeMigrations(this.url, this.firstSm, migrations());
		if (setup != null) {
			// Flyway runs a script without a version after all others
			Files.writeString(migrations().resolve("R__setup.sql"), setup);
		}
		if (watchesCounters()) {
			watchCounters();
		}
		this.proxy.delayAnswers(USUAL_DELAY);
		String proxy = this.proxy.wayTo(() -> new InetSocketAddress(address().getHost(), address().getPort()));
		this.proxyUrl = this.url.replace(address().getAuthority(), proxy);
		this.settings.add("--spring.datasource.url=" + this.proxyUrl);
		this.archive.createIfMissing(arguments(), this.directory);
		this.fleet.start(arguments());
	}

	/**
	 * Whether the database has the triggers of {@link CounterWrites}. One that is given
	 * by its URL may reject them, as Citus does.
	 */
	boolean watchesCounters() {
		return this.product != null;
	}

	private void watchCounters() throws IOException {
		if (this.product != Product.POSTGRESQL) {
			// with a binary log, only an administrator could otherwise create a trigger
			new JdbcTemplate(new DriverManagerDataSource(this.url.replace("user=sm", "user=administrator")))
				.execute("set global log_bin_trust_function_creators = true");
		}
		Files.writeString(migrations().resolve("R__counters.sql"), CounterWrites.triggers(this.product));
	}

	private Path migrations() {
		return this.directory.resolve("migrations");
	}

	private URI address() {
		return URI.create(this.url.substring("jdbc:".length()));
	}

	private List<String> arguments() {
		// An earlier sm may drop the fields that a class lacks. So it runs with all
		// fields, and the upgrade removes some instead.
		boolean withPoints = this.upgraded == this.firstSm.equals(PRESENT_SM);
		Stream<String> ofRelease = Stream.of("--sm.shards.count=" + this.shards, "--ledger.points=" + withPoints);
		return Stream.concat(this.settings.stream(), ofRelease).toList();
	}

	Set<Fault> possibleFaults() {
		Set<Fault> faults = EnumSet.allOf(Fault.class);
		if (this.primary == null) {
			faults.removeAll(Fault.OF_SERVER);
		}
		return faults;
	}

	/** Ends a former primary, and provides what the next fault needs. */
	void prepare(Fault fault) {
		this.servers.stream().filter((server) -> server != this.primary).forEach(Database::close);
		if (Fault.SLOWDOWNS.contains(fault)) {
			// a move that is left from the former fault would be blamed on this one
			this.slowdowns.awaitBalance(this.shards);
		}
		if (fault == Fault.SWITCHOVER || fault == Fault.FAILOVER || fault == Fault.LOSSY_FAILOVER) {
			this.replica = newServer();
			this.replica.startAsReplicaOf(this.primary);
			this.replica.catchUpWith(this.primary);
		}
	}

	/** Causes a fault, and returns when it is over. */
	void inject(Fault fault, SplittableRandom random, Duration maxReadOnly) {
		switch (fault) {
			case KILL -> this.fleet.killAndRestart(random.nextInt(Fleet.SIZE));
			// some pauses end before the session of ten seconds does, and some after it
			case PAUSE -> this.fleet.pause(random.nextInt(Fleet.SIZE), Duration.ofSeconds(random.nextInt(5, 17)));
			case PAUSE_WITH_FULL_POOL -> this.slowdowns.pauseWithFullPool(random.nextInt(Fleet.SIZE));
			case RELEASE_CHANGE -> changeRelease();
			case RESHARDING -> {
				this.shards = (this.shards == 8) ? 11 : 8;
				changeRelease();
			}
			case BROKEN_CONNECTIONS -> this.proxy.breakConnections(Duration.ofSeconds(5), 0.01);
			case EXHAUSTED_POOL -> this.slowdowns.exhaustPools();
			case SLOW_DATABASE -> this.slowdowns.useSessionsDuring(() -> {
				this.proxy.delayAnswers(Duration.ofMillis(900));
				Waits.sleep(10_000);
				this.proxy.delayAnswers(USUAL_DELAY);
			});
			case LONG_WORK -> this.slowdowns.drainDuringLongWork(random.nextInt(Fleet.SIZE));
			case HANGING_LISTENERS -> this.slowdowns.hangListeners(random.nextInt(Fleet.SIZE));
			case JAVA_LOCK -> this.slowdowns.burst(random.nextInt(Fleet.SIZE), "lookups");
			case NESTED_QUERIES -> this.slowdowns.burst(random.nextInt(Fleet.SIZE), "summaries");
			case DATABASE_RESTART -> {
				this.primary.crash();
				this.primary.start();
			}
			case READ_ONLY -> {
				this.primary.setReadOnly(true);
				Waits.sleep(random.nextLong(maxReadOnly.toMillis() / 2, maxReadOnly.toMillis()));
				this.primary.setReadOnly(false);
			}
			case SWITCHOVER -> {
				this.primary.switchOverTo(this.replica);
				pointToReplica();
			}
			case FAILOVER -> {
				// as with synchronous replication, nobody hears of a commit that the
				// replica lacks
				this.proxy.cut(false, true);
				this.replica.catchUpWith(this.primary);
				failOver();
				this.proxy.heal();
			}
			case LOSSY_FAILOVER -> {
				this.replica.catchUpWith(this.primary);
				this.replica.stopReplication();
				Waits.sleep(random.nextInt(2000, 5000));
				failOver();
			}
		}
	}

	private void changeRelease() {
		Tables.writeMigrations(this.url, PRESENT_SM, migrations());
		this.upgraded = !this.upgraded;
		System.out.println(this.upgraded ? "The next release is rolled out" : "The release is rolled back");
		// the archive fits only the jars with which the instances have begun
		boolean otherJars = this.upgraded && !this.firstSm.equals(PRESENT_SM);
		this.fleet.deploy(otherJars ? this.jvm : this.archive.jvm(), arguments());
	}

	private void failOver() {
		this.primary.crash();
		this.proxy.disconnect();
		this.replica.promote();
		pointToReplica();
	}

	private void pointToReplica() {
		this.primary = this.replica;
		this.url = this.primary.url();
	}

	private Database newServer() {
		Database server = Database.of(this.product, this.directory);
		this.servers.add(server);
		return server;
	}

	Fleet fleet() {
		return this.fleet;
	}

	int shards() {
		return this.shards;
	}

	/** Leads to the present primary, without the proxy. */
	JdbcTemplate jdbc() {
		return new JdbcTemplate(new DriverManagerDataSource(this.url));
	}

	/** Meets the same faults as the instances. */
	JdbcTemplate jdbcThroughProxy() {
		return new JdbcTemplate(new DriverManagerDataSource(this.proxyUrl));
	}

	@Override
	public void close() {
		this.fleet.close();
		this.proxy.close();
		this.servers.forEach(Database::close);
		this.otherServers.close();
	}

	/**
	 * The coordination store. With Redis, owners keep their shards and their memory
	 * through each fault of the database.
	 */
	enum Store {

		JDBC, REDIS

	}

}
