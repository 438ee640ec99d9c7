package dev.sm.internal.backplane.connection;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.backplane.ClientConnection;
import dev.sm.backplane.ClientConnections;
import dev.sm.backplane.CommandOutcomeUnknownException;
import dev.sm.backplane.NotConnectedException;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.TraceHeaders;
import dev.sm.internal.peer.Instance;
import dev.sm.internal.peer.Instances;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.PortService;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Request;
import io.micrometer.observation.Observation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.util.Assert;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Connects the {@link Router}, the {@link Links} and the {@link LocalConnections} with
 * real threads and sm's port. One lock guards them all. It is never held during I/O, or
 * while code of the application runs. Thread-safe.
 */
public final class DefaultClientConnections implements ClientConnections, PortService {

	private static final int MAX_NAME_LENGTH = 1000;

	private static final Duration MAX_TIMEOUT = Duration.ofDays(365);

	private static final Duration SEND_TIMEOUT = Duration.ofSeconds(30);

	private static final Duration KEYS_TIMEOUT = Duration.ofSeconds(5);

	private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(1);

	private static final Duration TICK = Duration.ofMillis(100);

	private static final Logger logger = LoggerFactory.getLogger(DefaultClientConnections.class);

	private final Object lock = new Object();

	private final Links links = new Links();

	private final BackgroundScheduler scheduler;

	private final ClientCommandObservations observations;

	/** Runs the application's code: writes, and the callbacks of futures. */
	private final Executor workers;

	private final LocalConnections local;

	private final Router router;

	private Supplier<Instances> instances = () -> Instances.ALONE;

	private String self = "";

	private Stage stage = Stage.NEW;

	private long lastSequence;

	public DefaultClientConnections(BackgroundScheduler scheduler, ClientCommandObservations observations) {
		this.scheduler = scheduler;
		this.observations = observations;
		this.workers = new ElasticExecutor(scheduler::execute);
		this.local = new LocalConnections(this.lock, scheduler::nanoTime, this.workers,
				(key) -> this.links.all().forEach((link) -> link.announce(key)));
		this.router = new Router(this.local, this.links, scheduler::nanoTime);
	}

	@Override
	public ClientConnection open(String key, ThrowingConsumer<String> send) {
		checkLength("key", key, 1, MAX_NAME_LENGTH);
		Assert.notNull(send, "'send' must not be null");
		synchronized (this.lock) {
			return this.local.open(key, (command) -> this.observations.write(command, send));
		}
	}

	@Override
	@SuppressWarnings("NullAway") // null is the only value of Void
	public CompletableFuture<Void> send(String key, String text) {
		return submit(key, null, text, SEND_TIMEOUT, (answer) -> null);
	}

	@Override
	public CompletableFuture<String> ask(String key, String id, String text, Duration timeout) {
		checkLength("id", id, 0, MAX_NAME_LENGTH);
		Assert.isTrue(timeout.compareTo(Duration.ZERO) > 0 && timeout.compareTo(MAX_TIMEOUT) <= 0,
				() -> "A command's timeout is " + timeout + ". Use a positive one of at most " + MAX_TIMEOUT.toDays()
						+ " days");
		return submit(key, id, text, timeout, Function.identity());
	}

	private <T> CompletableFuture<T> submit(String key, @Nullable String id, String text, Duration timeout,
			Function<String, T> valueOf) {
		checkLength("key", key, 1, MAX_NAME_LENGTH);
		checkLength("text", text, 0, ClientCommand.MAX_TEXT_LENGTH);
		Map<String, String> trace = new LinkedHashMap<>();
		Observation observation = this.observations.start(trace);
		ClientCommand command = new ClientCommand(key, id, text, TraceHeaders.write(trace),
				nowNanos() + timeout.toNanos());
		CompletableFuture<T> future = new CompletableFuture<>();
		BiConsumer<Result.Status, String> complete = (status, answer) -> {
			RuntimeException failure = failure(status, answer);
			try {
				this.observations.stop(observation, failure);
			}
			finally {
				if (failure != null) {
					future.completeExceptionally(failure);
				}
				else {
					future.complete(valueOf.apply(answer));
				}
			}
		};
		synchronized (this.lock) {
			if (this.stage == Stage.RUNNING) {
				this.router.add(command,
						(status, answer) -> this.workers.execute(() -> complete.accept(status, answer)));
				return future;
			}
		}
		complete.accept(Result.Status.REFUSED, "the application has not started yet, or has stopped");
		return future;
	}

	private static @Nullable RuntimeException failure(Result.Status status, String reason) {
		return switch (status) {
			case SUCCESS -> null;
			case REFUSED, MISDIRECTED -> new NotConnectedException(
					"A command was not written, because " + reason + ". It is safe to give it again");
			case UNKNOWN -> new CommandOutcomeUnknownException("The outcome of a command is unknown, because " + reason
					+ ". Check the client's state before you give it again");
		};
	}

	private static void checkLength(String name, String value, int min, int max) {
		Assert.notNull(value, () -> "'" + name + "' must not be null");
		Assert.isTrue(value.length() >= min && value.length() <= max,
				() -> "'" + name + "' has " + value.length() + " characters. Use " + min + " to " + max);
	}

	@Override
	public Set<String> keys() {
		List<String> keys = new ArrayList<>();
		synchronized (this.lock) {
			Assert.state(this.stage == Stage.RUNNING,
					"The connected clients cannot be listed, because the application has not started yet, or has stopped. Move a call in a constructor or @PostConstruct to an ApplicationRunner");
			tick();
			long sync = this.links.requestSync();
			Assert.state(await(KEYS_TIMEOUT, () -> this.links.isSynced(sync, nowNanos())),
					() -> "The connected clients cannot be listed, because no answer has come from "
							+ (this.links.isComplete(nowNanos()) ? this.links.withoutAnswer(sync)
									: "the coordination store")
							+ ". Try again later");
			keys.addAll(this.local.keys());
			this.links.all().forEach((link) -> keys.addAll(link.keys()));
		}
		return Collections.unmodifiableSet(new HashSet<>(keys));
	}

	/** Returns the number of open connections at this instance. */
	public int count() {
		synchronized (this.lock) {
			return this.local.count();
		}
	}

	@Override
	public String target() {
		return Envelope.TARGET;
	}

	@Override
	public void start(Supplier<Instances> instances) {
		synchronized (this.lock) {
			if (this.stage == Stage.NEW) {
				this.scheduler.repeat(TICK, this::tick);
			}
			this.instances = instances;
			this.stage = Stage.RUNNING;
			tick();
		}
	}

	private void tick() {
		synchronized (this.lock) {
			long nowNanos = nowNanos();
			if (this.stage == Stage.RUNNING) {
				Instances list = this.instances.get();
				this.self = list.self();
				this.links.update(list, this::newLink, nowNanos).forEach(this.router::onGone);
			}
			this.links.all().forEach((link) -> link.tick(nowNanos));
			this.local.expire(nowNanos, "its time is up");
			this.router.expire(nowNanos, "its time is up");
			this.lock.notifyAll();
		}
	}

	private Link newLink(Instance other) {
		return new Link(other, this.local, (link) -> this.scheduler.execute(() -> sendAll(link)));
	}

	private void sendAll(Link link) {
		try {
			for (Peer peer = nextPeer(link); peer != null; peer = nextPeer(link)) {
				// Commands stay queued until there is a connection, so that a failure to
				// connect does not make their outcome unknown.
				try (Peer.Connection connection = peer.connect()) {
					exchange(link, connection);
				}
			}
		}
		catch (IOException | RuntimeException | Error ex) {
			synchronized (this.lock) {
				link.pause();
			}
			// the broadcasts already warn of an instance that stays unreachable
			logger.atLevel((ex instanceof IOException) ? Level.DEBUG : Level.WARN)
				.setCause(ex)
				.log("Commands and answers did not reach {}", link);
		}
	}

	private @Nullable Peer nextPeer(Link link) {
		synchronized (this.lock) {
			return (isInUse(link) && link.keepSendingOrBecomeIdle()) ? link.instance().peer() : null;
		}
	}

	private boolean isInUse(Link link) {
		return link.equals(this.links.get(link.instance().id()));
	}

	private void exchange(Link link, Peer.Connection connection) throws IOException {
		Envelope envelope;
		synchronized (this.lock) {
			if (!isInUse(link)) {
				return;
			}
			envelope = link.takeNextEnvelope(this.self, ++this.lastSequence, this.links.lastSync(), nowNanos());
		}
		long sentAtNanos = nowNanos();
		Reply reply;
		try {
			reply = connection
				.exchange(new Request(Envelope.TARGET, Map.of(), envelope.encode(link.clock.offsetNanos())));
		}
		catch (IOException | RuntimeException | Error ex) {
			synchronized (this.lock) {
				// Guarantee B4: the request may have arrived, so its commands are neither
				// sent again nor reported as not written.
				link.onReplyLost(envelope);
				envelope.attempts()
					.forEach((attempt) -> this.router.onResult(attempt.result(Result.Status.UNKNOWN,
							link + " did not reply (" + Futures.reason(ex) + ")")));
			}
			throw ex;
		}
		long repliedAtNanos = nowNanos();
		synchronized (this.lock) {
			if (reply.outcome() != Reply.Outcome.RETURNED) {
				link.onRefused(envelope);
				throw new IOException(reply.reason());
			}
			link.clock.sample(sentAtNanos, Long.parseLong(reply.reason()), repliedAtNanos);
			link.onDelivered(envelope);
		}
	}

	@Override
	public Reply handle(Request request) throws IOException {
		Envelope envelope = Envelope.decode(request.body());
		synchronized (this.lock) {
			if (this.links.get(envelope.sender()) == null) {
				tick();
			}
			Link link = this.links.get(envelope.sender());
			if (this.stage != Stage.RUNNING || link == null) {
				return Reply.of(Reply.Outcome.NOT_HERE, "it starts or stops, or does not know this instance");
			}
			long formerSync = link.syncAnswer();
			// Locations come first, so that a misdirected command is routed by them.
			if (link.receive(envelope)) {
				envelope.results().forEach(this.router::onResult);
				envelope.attempts().forEach((attempt) -> this.local.submit(attempt, link::report));
			}
			if (link.syncAnswer() > formerSync) {
				this.router.resolveAll(nowNanos());
				this.lock.notifyAll();
			}
		}
		return Reply.of(Reply.Outcome.RETURNED, Long.toString(nowNanos()));
	}

	/**
	 * Gives the last commands a moment, ends all others, and passes on their results.
	 * Connections stay registered, because a paused context may start again.
	 */
	@Override
	public void stop() {
		synchronized (this.lock) {
			await(DRAIN_TIMEOUT, this.router::isIdle);
			this.stage = Stage.STOPPED;
			this.local.expire(Long.MAX_VALUE, "the instance of its connection has stopped");
			this.router.expire(Long.MAX_VALUE, "this instance has stopped");
			await(DRAIN_TIMEOUT, () -> this.links.all().stream().noneMatch(Link::owesResults));
			this.links.clear();
		}
	}

	/** Releases the lock until a condition holds. An interrupt ends it, and stays set. */
	private boolean await(Duration timeout, BooleanSupplier done) {
		try {
			for (long deadlineNanos = nowNanos() + timeout.toNanos(); !done.getAsBoolean()
					&& nowNanos() < deadlineNanos;) {
				TimeUnit.NANOSECONDS.timedWait(this.lock, deadlineNanos - nowNanos());
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
		return done.getAsBoolean();
	}

	private long nowNanos() {
		return this.scheduler.nanoTime();
	}

	private enum Stage {

		NEW, RUNNING, STOPPED

	}

}
