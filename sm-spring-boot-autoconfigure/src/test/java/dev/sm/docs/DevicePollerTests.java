package dev.sm.docs;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.client.RestClient;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Three hundred devices that are polled every ten seconds by three processes, and that
 * themselves count who asks them.
 */
@Tag("full")
@Timeout(900)
class DevicePollerTests {

	private static final int DEVICES = 300;

	@TempDir(cleanup = CleanupMode.ON_SUCCESS)
	private Path directory;

	private final Map<String, Device> devices = new ConcurrentHashMap<>();

	private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(4);

	private HttpServer server;

	private ApplicationProcesses processes;

	@BeforeEach
	void start() throws Exception {
		this.server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
		this.server.createContext("/", this::poll);
		this.server.setExecutor(this.threads);
		this.server.start();
		this.processes = new ApplicationProcesses(Application.class, this.directory,
				"--devices=http://127.0.0.1:" + this.server.getAddress().getPort(), "--spring.application.name=poller",
				"--sm.shards.refresh-interval=5s");
		JdbcClient jdbc = this.processes.jdbc();
		jdbc.sql("create table reading (device varchar, degrees double)").update();
		jdbc.sql("create table device as select 'room/' || x as id from system_range(1, ?)").param(DEVICES).update();
	}

	@AfterEach
	void stop() {
		this.processes.close();
		this.server.stop(0);
		this.threads.shutdownNow();
	}

	@Test
	void oneProcessAtATimePollsEachDevice() throws Exception {
		for (String process : List.of("P0", "P1", "P2")) {
			this.processes.start(process);
		}
		awaitPolls(3);
		this.processes.kill("P1");
		awaitPolls(2);
		this.processes.start("P1");
		awaitPolls(3);
		for (String process : this.processes.running()) {
			this.processes.stop(process);
			this.processes.start(process);
			awaitPolls(3);
		}
		// two periods, the time to notice a crash, and a busy machine
		assertThat(this.devices.values()).hasSize(DEVICES)
			.allSatisfy((device) -> assertThat(device.longestGap).isLessThan(30_000));
		checkOneAtATime();
		changeRows();
		checkOneAtATime();
	}

	private void checkOneAtATime() {
		assertThat(this.devices.values()).allSatisfy((device) -> assertThat(device.most).hasValue(1));
	}

	private void changeRows() {
		JdbcClient jdbc = this.processes.jdbc();
		jdbc.sql("delete from device where id like 'room/1%'").update();
		jdbc.sql("insert into device values ('attic')").update();
		awaitPolls(3);
		this.devices.clear();
		awaitPolls(3);
		assertThat(this.devices).containsKey("/attic").doesNotContainKey("/room/1").containsKey("/room/2");
	}

	/** Waits until each device was polled again, by this number of processes in all. */
	private void awaitPolls(int processes) {
		long start = System.nanoTime();
		int rows = this.processes.jdbc().sql("select count(*) from device").query(Integer.class).single();
		Awaitility.await().atMost(Duration.ofMinutes(6)).until(() -> {
			List<Device> polled = this.devices.values().stream().filter((device) -> device.last > start).toList();
			return polled.size() >= rows && polled.stream().map((device) -> device.by).distinct().count() == processes;
		});
	}

	private void poll(HttpExchange exchange) {
		Device device = this.devices.computeIfAbsent(exchange.getRequestURI().getPath(), (path) -> new Device());
		device.begin(exchange.getRequestHeaders().getFirst("User-Agent"));
		this.threads.schedule(() -> {
			device.end();
			exchange.sendResponseHeaders(200, 4);
			exchange.getResponseBody().write("21.5".getBytes());
			exchange.close();
			return null;
		}, 100, TimeUnit.MILLISECONDS);
	}

	/** What a device knows of those who poll it. */
	private static final class Device {

		private final AtomicInteger present = new AtomicInteger();

		private final AtomicInteger most = new AtomicInteger();

		private volatile String by = "";

		private volatile long last;

		private volatile long longestGap;

		void begin(String process) {
			this.most.accumulateAndGet(this.present.incrementAndGet(), Math::max);
			long now = System.nanoTime();
			if (this.last != 0) {
				this.longestGap = Math.max(this.longestGap, Duration.ofNanos(now - this.last).toMillis());
			}
			this.last = now;
			this.by = process;
		}

		void end() {
			this.present.decrementAndGet();
		}

	}

	@Import({ DatabaseBeans.class, DevicePoller.class })
	static class Application {

		public static void main(String[] args) {
			SpringApplication.run(Application.class, args);
		}

		@Bean
		Sensors sensors(@Value("${devices}") String url, @Value("${sm.participant.id}") String process) {
			RestClient client = RestClient.builder().baseUrl(url).defaultHeader("User-Agent", process).build();
			return (device) -> Double.parseDouble(client.get().uri("/" + device).retrieve().body(String.class));
		}

	}

}
