package dev.sm.benchmarks.migration;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

import dev.sm.cache.ShardedTemplate;

import org.springframework.data.redis.core.ScanOptions;
import org.springframework.data.redis.core.StringRedisTemplate;

/**
 * Migrates a pool of real Redis servers from three to four and back under a mixed load of
 * real processes, kills one of them with {@code kill -9} in each migration, and compares
 * every value with a plain Redis server that got the same acknowledged changes. The exit
 * code is 1 if one differs.
 */
final class Mirror {

	private static final int MEMBERS = 4;

	private final Servers servers = new Servers();

	private final String etcd = this.servers.etcd();

	private final int plain = this.servers.redis();

	private final String nodes = String.join(",",
			Stream.of("n1", "n2", "n3", "n4")
				.map((node) -> node + "=redis://127.0.0.1:" + this.servers.redis())
				.toList());

	private final List<MemberProcess> members = new ArrayList<>();

	private final Random random = new Random();

	private int started;

	private Mirror() {
	}

	/**
	 * Runs it.
	 * @param args how many migrations, 6 if none
	 */
	public static void main(String[] args) {
		Member.quiet();
		Mirror program = new Mirror();
		boolean good;
		try {
			good = program.run((args.length > 0) ? Integer.parseInt(args[0]) : 6);
		}
		finally {
			program.members.forEach(MemberProcess::close);
			program.servers.close();
		}
		System.exit(good ? 0 : 1);
	}

	private boolean run(int migrations) {
		for (int i = 0; i < MEMBERS; i++) {
			this.members.add(startMember());
		}
		Servers.sleep(5_000);
		for (int i = 0; i < migrations; i++) {
			migrate((i % 2 == 0) ? 100 : 0);
		}
		this.members.forEach(MemberProcess::close);
		return compare(migrations);
	}

	private MemberProcess startMember() {
		MemberProcess member = new MemberProcess("m" + ++this.started, this.etcd, this.servers.directory(), this.nodes,
				3, 0)
			.awaitReady();
		member.ask("mirror " + this.plain);
		return member;
	}

	private void migrate(int weight) {
		long began = System.nanoTime();
		String status = begin("n1=100,n2=100,n3=100,n4=" + weight);
		Servers.sleep(this.random.nextInt(1_000));
		int victim = this.random.nextInt(MEMBERS);
		this.members.get(victim).close();
		while (!status.startsWith("STABLE")) {
			if (status.startsWith("RUN 0 ")) {
				ask("end");
			}
			Servers.sleep(50);
			status = ask("status");
		}
		System.out.printf("n4=%d after %.1f s, one process killed: %s%n", weight, (System.nanoTime() - began) / 1e9,
				status);
		this.members.set(victim, startMember());
		Servers.sleep(2_000);
	}

	/** Nodes may still have to end what a killed process has begun. */
	private String begin(String weights) {
		String begun = ask("begin ACTIVE " + weights);
		while (begun.startsWith("refused") || begun.startsWith("failed")) {
			System.out.println("  begin: " + begun);
			Servers.sleep(500);
			begun = ask("begin ACTIVE " + weights);
		}
		return begun;
	}

	/** Asks whoever answers. */
	private String ask(String command) {
		while (true) {
			for (MemberProcess member : this.members) {
				String answer = member.answers() ? member.ask(command) : null;
				if (answer != null) {
					return answer;
				}
			}
		}
	}

	private boolean compare(int migrations) {
		StringRedisTemplate redis = MirroredLoad.connect(this.plain);
		try (var store = Member.store(this.etcd);
				var pools = Member.pools("judge", store, Member.settings("p", Member.nodes(this.nodes), 3, 0))) {
			ShardedTemplate pool = pools.get("p");
			long changes = MirroredLoad.changes(redis);
			Set<String> keys = new TreeSet<>();
			try (Stream<String> found = pool.scan(""); var expected = redis.scan(ScanOptions.NONE)) {
				found.forEach(keys::add);
				expected.forEachRemaining((key) -> keys.add(key.replaceFirst("^note:", "")));
			}
			List<String> differences = keys.stream()
				.map((key) -> MirroredLoad.difference(pool, redis, key))
				.filter(Objects::nonNull)
				.toList();
			differences.stream().limit(20).forEach((difference) -> System.out.println("VIOLATION: " + difference));
			System.out.printf("%d migrations, %d processes killed, %d changes, %d keys compared, %d differ%n",
					migrations, migrations, changes, keys.size(), differences.size());
			return differences.isEmpty() && !keys.isEmpty();
		}
	}

}
