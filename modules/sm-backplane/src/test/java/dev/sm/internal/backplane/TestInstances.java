package dev.sm.internal.backplane;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

import dev.sm.internal.concurrent.ThreadScheduler;
import dev.sm.internal.peer.Instance;
import dev.sm.internal.peer.Instances;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;

/** Instances in one JVM, whose ports are method calls that a test can cut. */
public final class TestInstances implements AutoCloseable {

	private final Map<String, Instance> listed = new ConcurrentHashMap<>();

	private final List<Node> nodes = new ArrayList<>();

	private final long origin = System.nanoTime();

	private volatile LongSupplier clock = () -> System.nanoTime() - this.origin;

	/**
	 * Stops the time of all instances, so that no wait ends because the machine is slow.
	 */
	public void stopClock() {
		advanceClock(Duration.ZERO);
	}

	/** Moves the time on, and leaves it stopped. */
	public void advanceClock(Duration duration) {
		long time = this.clock.getAsLong() + duration.toNanos();
		this.clock = () -> time;
	}

	public void resumeClock() {
		long offset = this.clock.getAsLong() - System.nanoTime();
		this.clock = () -> System.nanoTime() + offset;
	}

	/** Returns an instance that has not started yet. */
	public Node add(String name) {
		Node node = new Node(name);
		this.nodes.add(node);
		return node;
	}

	/** Starts all instances that are not running, and waits until they have joined. */
	public void start() {
		this.nodes.stream().filter((node) -> !node.started).forEach(Node::start);
		this.nodes.stream()
			.filter((node) -> this.listed.containsKey(node.name))
			.forEach((node) -> node.backplane.awaitJoin());
	}

	@Override
	public void close() {
		resumeClock();
		this.nodes.forEach((node) -> node.setReachable(true));
		this.nodes.forEach(Node::stop);
		this.nodes.forEach((node) -> node.scheduler.close());
	}

	public final class Node {

		public final ThreadScheduler scheduler = new ThreadScheduler("backplane", false, getClass().getClassLoader());

		public final Backplane backplane = new Backplane(
				new ClockScheduler(this.scheduler, () -> TestInstances.this.clock.getAsLong()));

		private final String name;

		private volatile boolean reachable = true;

		private boolean started;

		private Node(String name) {
			this.name = name;
		}

		private void start() {
			this.started = true;
			this.backplane.start(this::instances);
			TestInstances.this.listed.put(this.name,
					new Instance(this.name, this.name, this.backplane.features(), this::connect));
		}

		private Instances instances() {
			Map<String, Instance> others = new HashMap<>(TestInstances.this.listed);
			return new Instances(this.name, (others.remove(this.name) != null) ? "session" : null, others);
		}

		private Peer.Connection connect() throws IOException {
			checkReachable();
			return (request) -> {
				Reply reply = this.backplane.handle(request);
				checkReachable();
				return reply;
			};
		}

		private void checkReachable() throws IOException {
			if (!this.reachable) {
				throw new IOException("the port is cut");
			}
		}

		/** Cuts or restores the port. A cut also loses the replies that are under way. */
		public void setReachable(boolean reachable) {
			this.reachable = reachable;
		}

		public void stop() {
			if (this.started) {
				this.started = false;
				this.backplane.stop();
			}
			crash();
		}

		/** Takes the instance off the list and cuts its port. Its threads go on. */
		public void crash() {
			this.reachable = false;
			TestInstances.this.listed.remove(this.name);
		}

	}

}
