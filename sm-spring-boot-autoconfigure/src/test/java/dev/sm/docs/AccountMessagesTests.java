package dev.sm.docs;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One queue or partition for each shard on a real broker, consumed by three processes
 * that are restarted and killed. They coordinate through an H2 server, where they book
 * what they have handled.
 */
@Tag("full")
@Timeout(900)
class AccountMessagesTests {

	private static final int ACCOUNTS = 12;

	private static final String KILLED = "P1";

	@TempDir(cleanup = CleanupMode.ON_SUCCESS)
	private Path directory;

	private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();

	/** How many transfers each account was sent. */
	private int sent;

	private ApplicationProcesses processes;

	private JdbcClient jdbc;

	@Test
	void everyRabbitQueueIsHandledInOrderByOneOwnerAtATime() throws Exception {
		try (RabbitServer broker = new RabbitServer(ACCOUNTS)) {
			handle(broker.port(), broker::send, RabbitApplication.class);
		}
	}

	@Test
	void everyKafkaPartitionIsHandledInOrderByOneOwnerAtATime() throws Exception {
		try (KafkaServer broker = new KafkaServer(ACCOUNTS)) {
			handle(broker.port(), broker::send, KafkaApplication.class);
		}
	}

	private void handle(int broker, Consumer<String> send, Class<?> application) throws Exception {
		this.processes = new ApplicationProcesses(application, this.directory, "--broker=" + broker,
				"--spring.application.name=accounts", "--sm.shards.count=" + ACCOUNTS,
				// a session that a busy machine loses repeats messages
				"--sm.coordination.session-ttl=10s");
		this.jdbc = this.processes.jdbc();
		this.jdbc.sql("""
				create table booking (id identity, account varchar, epoch bigint, transfer int,
				process varchar default current_user)""").update();
		for (String process : List.of("P0", KILLED, "P2")) {
			this.processes.start(process);
		}
		this.sender.scheduleAtFixedRate(() -> send.accept("" + this.sent++), 0, 100, TimeUnit.MILLISECONDS);
		awaitOwners();
		for (String process : this.processes.running()) {
			this.processes.stop(process);
			awaitOwners();
			this.processes.start(process);
			awaitOwners();
		}
		long restarted = last();
		this.processes.kill(KILLED);
		awaitOwners();
		this.sender.shutdown();
		assertThat(this.sender.awaitTermination(20, TimeUnit.SECONDS)).isTrue();
		Awaitility.await()
			.atMost(Duration.ofSeconds(60))
			.untilAsserted(() -> IntStream.range(0, ACCOUNTS).forEach((account) -> check(account, restarted)));
	}

	@AfterEach
	void stop() {
		this.sender.shutdownNow();
		if (this.processes != null) {
			this.processes.close();
		}
	}

	/** Waits until each process that runs has its share, and each account an owner. */
	private void awaitOwners() {
		long before = last();
		Awaitility.await()
			.atMost(Duration.ofMinutes(6))
			.until(() -> count("process", before) == this.processes.running().size()
					&& count("account", before) == ACCOUNTS);
	}

	private long last() {
		return this.jdbc.sql("select coalesce(max(id), 0) from booking").query(Long.class).single();
	}

	private int count(String column, long after) {
		return this.jdbc.sql("select count(distinct " + column + ") from booking where id > ?")
			.param(after)
			.query(Integer.class)
			.single();
	}

	/**
	 * Only what the killed process has booked, and not acknowledged to the broker, is
	 * handled again.
	 */
	private void check(int account, long restarted) {
		List<Booking> bookings = this.jdbc.sql("select * from booking where account = ? order by id")
			.param("" + account)
			.query(Booking.class)
			.list();
		List<Integer> transfers = new ArrayList<>();
		for (Booking booking : bookings) {
			if (booking.id() > restarted && booking.transfer() < transfers.size()) {
				transfers.subList(booking.transfer(), transfers.size()).clear();
			}
			transfers.add(booking.transfer());
		}
		assertThat(transfers).isEqualTo(IntStream.range(0, this.sent).boxed().toList());
		assertThat(bookings).extracting(Booking::epoch).isSorted();
	}

	private record Booking(long id, long epoch, int transfer) {
	}

	@Import({ DatabaseBeans.class, AccountQueue.class, Bookkeeping.class })
	static class RabbitApplication {

		public static void main(String[] args) {
			SpringApplication.run(RabbitApplication.class, args);
		}

		@Bean
		CachingConnectionFactory broker(@Value("${broker}") int port) {
			return new CachingConnectionFactory("127.0.0.1", port);
		}

	}

	@Import({ DatabaseBeans.class, AccountPartition.class, Bookkeeping.class })
	static class KafkaApplication {

		public static void main(String[] args) {
			SpringApplication.run(KafkaApplication.class, args);
		}

		@Bean
		ConsumerFactory<String, byte[]> broker(@Value("${broker}") int port) {
			return new DefaultKafkaConsumerFactory<>(
					Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, "127.0.0.1:" + port, ConsumerConfig.GROUP_ID_CONFIG,
							"accounts", ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest"),
					new StringDeserializer(), new ByteArrayDeserializer());
		}

	}

}
