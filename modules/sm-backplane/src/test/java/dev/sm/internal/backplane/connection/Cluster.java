package dev.sm.internal.backplane.connection;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

import dev.sm.internal.backplane.ClockScheduler;
import dev.sm.internal.concurrent.ThreadScheduler;
import dev.sm.internal.peer.Instance;
import dev.sm.internal.peer.Instances;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import io.micrometer.observation.ObservationRegistry;

/**
 * Instances whose ports can freeze or fail. Their clocks are days apart, and move only
 * when a test says so.
 */
final class Cluster implements AutoCloseable {

	final Map<String, Instance> listed = new ConcurrentHashMap<>();

	private final AtomicLong time = new AtomicLong();

	private final ThreadScheduler threads = new ThreadScheduler("connections", false, null);

	private final List<Node> nodes = new ArrayList<>();

	Node start(String name) {
		Node node = new Node(name, Duration.ofDays(10 - this.nodes.size()).toNanos());
		this.nodes.add(node);
		node.start();
		return node;
	}

	/** Moves in small steps, so that no instance believes that it was frozen. */
	void advance(Duration duration) {
		for (long left = duration.toMillis(); left > 0; left -= 100) {
			jump(Duration.ofMillis(Math.min(left, 100)));
			tick();
		}
	}

	void jump(Duration duration) {
		this.time.addAndGet(duration.toNanos());
	}

	void tick() {
		this.nodes.forEach((node) -> node.scheduler.runPeriodicTasks());
	}

	<T> CompletableFuture<T> async(Supplier<T> task) {
		return CompletableFuture.supplyAsync(task, this.threads::execute);
	}

	@Override
	public void close() {
		this.threads.close();
		this.nodes.forEach(Node::thaw);
	}

	final class Node {

		final DefaultClientConnections connections;

		/** The requests that have arrived since the port has frozen. */
		final List<Envelope> held = new CopyOnWriteArrayList<>();

		volatile Port port = Port.OPEN;

		volatile String session = "first";

		/** Selects envelopes whose reply is lost. */
		volatile Predicate<Envelope> losesReply = (envelope) -> false;

		volatile boolean getsRequestsTwice;

		final AtomicInteger refusals = new AtomicInteger();

		private final String name;

		private final ClockScheduler scheduler;

		private volatile CompletableFuture<Void> thawed = CompletableFuture.completedFuture(null);

		private Node(String name, long origin) {
			this.name = name;
			this.scheduler = new ClockScheduler(Cluster.this.threads, () -> origin + Cluster.this.time.get());
			this.connections = new DefaultClientConnections(this.scheduler,
					new ClientCommandObservations(() -> ObservationRegistry.NOOP));
		}

		void start() {
			list();
			this.connections.start(() -> {
				Map<String, Instance> others = new HashMap<>(Cluster.this.listed);
				others.remove(this.name);
				return new Instances(this.name, this.session, others);
			});
		}

		void list() {
			Cluster.this.listed.put(this.name,
					new Instance(this.name, this.name, this.connections.features(), this::connect));
		}

		void unlist() {
			Cluster.this.listed.remove(this.name);
			tick();
		}

		void freeze() {
			this.thawed = new CompletableFuture<>();
		}

		void thaw() {
			this.thawed.complete(null);
		}

		private Peer.Connection connect() throws IOException {
			if (this.port == Port.CLOSED) {
				throw new IOException("the port is closed");
			}
			return (request) -> {
				Envelope envelope = Envelope.decode(request.body());
				if (this.port != Port.OPEN) {
					this.refusals.addAndGet(envelope.attempts().size());
					return Reply.of(Reply.Outcome.NOT_HERE, "it does not know this instance");
				}
				if (!this.thawed.isDone()) {
					this.held.add(envelope);
					this.thawed.join();
				}
				Reply reply = this.connections.handle(request);
				if (this.getsRequestsTwice) {
					this.connections.handle(request);
				}
				if (this.losesReply.test(envelope)) {
					throw new IOException("the reply is lost");
				}
				return reply;
			};
		}

	}

	enum Port {

		OPEN, CLOSED, REFUSING

	}

}
