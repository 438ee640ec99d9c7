package dev.sm.system.chaos;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import dev.sm.system.launcher.Jvm;
import dev.sm.system.launcher.Ports;
import dev.sm.system.launcher.ServerProcess;

/**
 * A real process of the sample application, at a site of its own.
 */
final class Participant implements AutoCloseable {

	private final String id;

	private final int port = Ports.free();

	private final int raftPort = Ports.free();

	private final Testbed bed;

	private final Site site;

	private final Clocks clocks;

	private final List<String> arguments = new ArrayList<>();

	private final Path directory;

	private final Recorder recorder;

	private final ServerProcess process;

	private final Path jar;

	private int starts;

	private volatile Life life;

	Participant(String id, Testbed bed, Path directory) {
		this.id = id;
		this.bed = bed;
		this.site = bed.network.site(id);
		this.clocks = bed.clocks;
		this.directory = directory;
		this.recorder = bed.recorder;
		this.process = new ServerProcess(id, directory);
		this.life = new Life(id, directory.resolve("none"));
		Options options = bed.options;
		this.jar = options.jar();
		this.arguments.addAll(List.of("--server.port=" + this.port, "--server.address=" + this.site.host(),
				"--sample.import=none", "--sm.calls.timeout=8s", "--sm.peers.port=0", "--sm.participant.id=" + id,
				"--sm.coordination.prefix=/chaos", "--sm.coordination.session-ttl=" + options.ttl().toSeconds() + "s",
				"--sm.shards.count=" + options.shards(), "--sm.shards.ownership=" + options.ownership(),
				"--sm.participant.stop-delay=0s", "--sm.balance.recovery-grace=0s",
				// a move for load would look like one that a fault has caused
				"--sm.balance.tolerance=1", "--management.endpoint.shards.access=unrestricted",
				"--management.endpoint.migration.access=unrestricted", "--spring.jmx.enabled=false"));
		this.arguments.addAll(bed.store.arguments(this.site));
		for (int node = 0; node < bed.redis().size(); node++) {
			this.arguments.add("--sm.cache.pools.default.nodes.n" + node + ".url=redis://" + bed.redis().get(node));
		}
	}

	void start() {
		this.starts++;
		Life next = new Life(this.id + "#" + this.starts,
				this.directory.resolve(this.id + "-" + this.starts + ".events"));
		Jvm jvm = Jvm.of(this.jar, ShardEvents.class)
			.small()
			.with("-XX:TieredStopAtLevel=" + (this.bed.options.jvm().equals("quick") ? 1 : 4));
		List<String> command = new ArrayList<>(jvm.command(this.arguments));
		command.add("--chaos.events=" + next.events());
		if (this.bed.options.raft()) {
			command.addAll(this.bed.raft.arguments(this));
		}
		this.process.start(this.site.within(this.clocks.within(this.id, command)));
		this.recorder.watch(next);
		this.life = next;
	}

	/** Ends the process immediately. */
	void kill() {
		this.life.harmed = true;
		this.process.kill();
		this.recorder.ended(this.life);
	}

	/** Lets the process end in its own time. */
	void stop() {
		this.process.terminate(60);
		this.recorder.ended(this.life);
	}

	ServerProcess process() {
		return this.process;
	}

	Site site() {
		return this.site;
	}

	Life life() {
		return this.life;
	}

	String id() {
		return this.id;
	}

	/** Where it listens as a member of a Raft group. */
	int raftPort() {
		return this.raftPort;
	}

	/** Host and port of its web server. */
	String server() {
		return this.site.host() + ":" + this.port;
	}

	@Override
	public void close() {
		this.process.close();
	}

	@Override
	public String toString() {
		return this.id;
	}

}
