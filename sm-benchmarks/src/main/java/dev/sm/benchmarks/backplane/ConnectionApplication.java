package dev.sm.benchmarks.backplane;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import dev.sm.backplane.ClientConnection;
import dev.sm.backplane.ClientConnections;
import dev.sm.benchmarks.routing.Way;
import dev.sm.call.ShardKey;
import dev.sm.routing.ShardRouter;
import dev.sm.system.launcher.Fleet;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** Holds numbered devices that have no sockets, and answer each command immediately. */
@RestController
@EnableAutoConfiguration
@Import(ConnectionApplication.Echo.class)
class ConnectionApplication {

	static final int DEVICES = 30_000;

	private static final int THREADS = 16;

	private static final int KEYS = 1000;

	private static final int ROUNDS = 3;

	private final AtomicReferenceArray<ClientConnection> devices = new AtomicReferenceArray<>(DEVICES);

	private final ClientConnections connections;

	private final Echo echo;

	private final ShardRouter router;

	ConnectionApplication(ClientConnections connections, Echo echo, ShardRouter router) {
		this.connections = connections;
		this.echo = echo;
		this.router = router;
	}

	public static void main(String[] args) {
		SpringApplication.run(ConnectionApplication.class, args);
	}

	private static String key(int device) {
		return "charger-" + device;
	}

	@PostMapping("/open/{first}/{count}")
	void open(@PathVariable int first, @PathVariable int count) {
		IntStream.range(first, first + count)
			.forEach((device) -> this.devices.set(device,
					this.connections.open(key(device), (id) -> this.devices.get(device).answer(id, id))));
	}

	@PostMapping("/list")
	int list() {
		return this.connections.keys().size();
	}

	@PostMapping("/heap")
	long heap() {
		ManagementFactory.getMemoryMXBean().gc();
		return ManagementFactory.getMemoryPoolMXBeans()
			.stream()
			.filter((pool) -> pool.getType() == MemoryType.HEAP)
			.mapToLong((pool) -> pool.getCollectionUsage().getUsed())
			.sum();
	}

	@PostMapping("/ask/{first}/{count}")
	void askEach(@PathVariable int first, @PathVariable int count) {
		forEachKey(first, count, this::ask);
	}

	@PostMapping("/call")
	void callEach() {
		forEachKey(0, DEVICES, this::call);
	}

	private static void forEachKey(int first, int count, Consumer<String> action) {
		Fleet.inParallel(THREADS, (thread) -> {
			for (int device = first + thread; device < first + count; device += THREADS) {
				action.accept(key(device));
			}
		}).join();
	}

	private void ask(String key) {
		String id = newId();
		Assert.state(this.connections.ask(key, id, id, Duration.ofSeconds(30)).join().equals(id), "A wrong answer");
	}

	private void call(String key) {
		String id = newId();
		Assert.state(this.echo.echo(key, id).equals(id), "A wrong answer");
	}

	private static String newId() {
		return Long.toHexString(ThreadLocalRandom.current().nextLong());
	}

	/** Returns a table. Both ways have as many keys, spread over the other instances. */
	@PostMapping("/compare/{millis}")
	String compare(@PathVariable long millis) throws Exception {
		List<String> connected = someKeys((device) -> this.devices.get(device) == null);
		List<String> owned = someKeys((device) -> !this.router.isOwner(key(device)));
		Duration turn = Duration.ofMillis(millis);
		List<Contender> contenders = List.of(new Contender("ask", turn, (number) -> ask(connected.get(number % KEYS))),
				new Contender("keyed call", turn, (number) -> call(owned.get(number % KEYS))));
		for (int round = -ROUNDS; round < ROUNDS; round++) {
			for (Contender contender : contenders) {
				contender.many().round(round >= 0);
				if (round >= 0) {
					contender.one().round(true);
				}
			}
		}
		return contenders.stream().map(Contender::result).collect(Collectors.joining("\n"));
	}

	private static List<String> someKeys(IntPredicate remote) {
		List<String> keys = IntStream.range(0, DEVICES)
			.filter(remote)
			.mapToObj(ConnectionApplication::key)
			.collect(Collectors.toCollection(ArrayList::new));
		Collections.shuffle(keys);
		return keys.subList(0, KEYS);
	}

	private record Contender(String name, Way one, Way many) {

		Contender(String name, Duration turn, Way.Client client) {
			this(name, new Way(1, turn, client), new Way(THREADS, turn, client));
		}

		String result() {
			return "%-10s p50 %,5.0f us, p99 %,6.0f us; %,7.0f a second on %d threads".formatted(this.name,
					this.one.median(1) * 1000, this.one.median(2) * 1000, this.many.median(0), THREADS);
		}

	}

	static class Echo {

		public String echo(@ShardKey String key, String text) {
			return text;
		}

	}

}
