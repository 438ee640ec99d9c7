package dev.sm.benchmarks.backplane;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;

import dev.sm.backplane.Broadcasts;
import dev.sm.backplane.Topic;
import dev.sm.call.ShardKey;
import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.ServerProcess;
import dev.sm.system.launcher.Servers;
import dev.sm.system.launcher.Waits;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.listener.ChannelTopic;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.util.Assert;

/**
 * Measures the threads, traffic and processor time of idle instances that subscribe to
 * one topic, through the backplane or through Redis. The argument is the number of
 * instances, 10 by default. It reads {@code /proc}, so it needs Linux.
 */
public final class IdleBenchmark {

	private static final int SETTLE_SECONDS = 10;

	private static final int WINDOW_SECONDS = 10;

	private static final String UNUSED_LIBRARIES = "tomcat|webmvc|servlet|actuator|health|boot-micrometer";

	private IdleBenchmark() {
	}

	public static void main(String[] args) throws IOException {
		int count = (args.length > 0) ? Integer.parseInt(args[0]) : 10;
		measure("sm and Redis", Launches.jvm(WithRedis.class, UNUSED_LIBRARIES), count);
		measure("sm's backplane",
				Launches.withBackplane(Launches.jvm(WithBackplane.class, UNUSED_LIBRARIES, Launches.REDIS_LIBRARIES)),
				count);
	}

	private static void measure(String name, Jvm jvm, int count) throws IOException {
		List<ServerProcess> instances = new ArrayList<>();
		try (Servers servers = new Servers()) {
			String database = servers.postgreSql("max_connections = " + 20 * count);
			int redis = servers.redis();
			for (int number = 0; number < count; number++) {
				ServerProcess instance = new ServerProcess("i" + number, servers.directory());
				instances.add(instance);
				instance.start(jvm.small()
					.command(Launches.arguments(database, "--spring.data.redis.port=" + redis,
							"--spring.main.keep-alive=true", "--server.address=127.0.0.1", "--sm.peers.port=0",
							"--sm.participant.id=" + instance)));
			}
			instances.forEach(IdleBenchmark::awaitStart);
			Waits.sleep(SETTLE_SECONDS * 1000L);
			Usage before = Usage.meanOf(instances);
			Waits.sleep(WINDOW_SECONDS * 1000L);
			Usage after = Usage.meanOf(instances);
			System.out.printf(
					"%-15s each of %d instances has %.0f threads; a second, it sends %,.0f bytes in %.0f writes, and computes for %.0f ms%n",
					name, count, after.threads(), (after.bytes() - before.bytes()) / WINDOW_SECONDS,
					(after.writes() - before.writes()) / WINDOW_SECONDS,
					(after.cpuMillis() - before.cpuMillis()) / WINDOW_SECONDS);
		}
		finally {
			instances.forEach(ServerProcess::close);
		}
	}

	private static void awaitStart(ServerProcess instance) {
		Waits.until(instance + " has started", Launches.TIMEOUT, () -> {
			Assert.state(instance.running(), () -> instance + " has ended: " + instance.told(""));
			return !instance.told("Started IdleBenchmark").isEmpty();
		});
	}

	/** The threads of a process, and what it has written and computed since its start. */
	private record Usage(double threads, double bytes, double writes, double cpuMillis) {

		static Usage meanOf(List<ServerProcess> instances) throws IOException {
			double cpuMillis = instances.stream()
				.map((instance) -> ProcessHandle.of(instance.pid()).orElseThrow().info())
				.collect(Collectors.averagingLong((info) -> info.totalCpuDuration().orElseThrow().toMillis()));
			return new Usage(mean(instances, "status", "Threads"), mean(instances, "io", "wchar"),
					mean(instances, "io", "syscw"), cpuMillis);
		}

		private static double mean(List<ServerProcess> instances, String file, String field) throws IOException {
			double sum = 0;
			for (ServerProcess instance : instances) {
				Properties fields = new Properties();
				fields.load(new StringReader(Files.readString(Path.of("/proc/" + instance.pid(), file))));
				sum += Long.parseLong(fields.getProperty(field));
			}
			return sum / instances.size();
		}

	}

	/** A keyed method gives both variants a session, shards and a port. */
	static class Greeter {

		public String greet(@ShardKey String name) {
			return name;
		}

	}

	@EnableAutoConfiguration
	@Import(Greeter.class)
	static class WithBackplane {

		public static void main(String[] args) {
			SpringApplication.run(WithBackplane.class, args);
		}

		@Bean
		Topic<String> news(Broadcasts broadcasts) {
			return broadcasts.topic("news", String.class, System.out::println, () -> System.out.println("a gap"));
		}

	}

	@EnableAutoConfiguration
	@Import(Greeter.class)
	static class WithRedis {

		public static void main(String[] args) {
			SpringApplication.run(WithRedis.class, args);
		}

		@Bean
		RedisMessageListenerContainer redisMessageListenerContainer(RedisConnectionFactory connections) {
			RedisMessageListenerContainer container = new RedisMessageListenerContainer();
			container.setConnectionFactory(connections);
			container.addMessageListener((message, pattern) -> System.out.println(message), ChannelTopic.of("news"));
			return container;
		}

	}

}
