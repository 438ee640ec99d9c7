package dev.sm.internal.operations.console;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.operations.operator.RequestFailedException;
import dev.sm.internal.ownership.lifecycle.UnpausedLifecycle;
import dev.sm.internal.services.http.Responses;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/**
 * Reads the state once a second, and sends the changes to browsers. Each browser has a
 * thread that compares the last sent state with the current one. So a slow browser gets
 * fewer updates and does not delay others. Thread-safe.
 */
public final class ConsoleBroadcaster extends UnpausedLifecycle implements SmartInitializingSingleton, AutoCloseable {

	static final int MAX_VIEWERS = 20;

	private static final Logger logger = LoggerFactory.getLogger(ConsoleBroadcaster.class);

	private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(10);

	private final ConsoleSource source;

	private final Object hello;

	private final Clock clock;

	private final Samples samples = new Samples();

	private final MigrationFlows flows = new MigrationFlows();

	private final ScheduledExecutorService poller = Threads.scheduler("sm-console");

	private final ExecutorService writers = Threads.cachedPool("sm-console-viewer");

	private final Set<SseEmitter> viewers = ConcurrentHashMap.newKeySet();

	private final Object frameLock = new Object();

	private Frame frame = Frame.NOTHING;

	/**
	 * @param hello the first message to a browser, for JSON
	 */
	public ConsoleBroadcaster(ConsoleSource source, Object hello, Clock clock) {
		this.source = source;
		this.hello = hello;
		this.clock = clock;
	}

	/**
	 * Starts to read the state. That can create the lazy pools, which must not happen on
	 * another thread while Spring still creates the beans that they need.
	 */
	@Override
	public void afterSingletonsInstantiated() {
		this.poller.scheduleWithFixedDelay(this::poll, 0, 1, TimeUnit.SECONDS);
	}

	private void poll() {
		try {
			ConsoleView view = this.source.view();
			this.samples.add(view, this.clock.millis());
			show(new Frame(view, this.flows.of(view), this.samples.latest()));
		}
		catch (RuntimeException ex) {
			logger.warn("The console could not read the current state", ex);
		}
	}

	private void show(Frame next) {
		synchronized (this.frameLock) {
			this.frame = next;
			this.frameLock.notifyAll();
		}
	}

	/**
	 * Starts to send updates to a browser: first the whole state, then changes.
	 * @throws RequestFailedException if there are too many browsers, or the application
	 * is stopping
	 */
	SseEmitter open() {
		SseEmitter viewer = new SseEmitter(0L);
		this.viewers.add(viewer);
		if (this.viewers.size() > MAX_VIEWERS || isStopped()) {
			this.viewers.remove(viewer);
			throw RequestFailedException.unavailable(isStopped() ? "the application is stopping"
					: "at most " + MAX_VIEWERS + " browsers can use the console at the same time");
		}
		viewer.onCompletion(() -> this.viewers.remove(viewer));
		viewer.onError((failure) -> this.viewers.remove(viewer));
		this.writers.execute(() -> push(viewer));
		return viewer;
	}

	private void push(SseEmitter viewer) {
		try {
			send(viewer, new Message("hello", this.hello));
			Frame seen = Frame.NOTHING;
			while (this.viewers.contains(viewer)) {
				Frame now = next(viewer, seen);
				for (Message message : now.after(seen)) {
					send(viewer, message);
				}
				// signals the end to the browser, and checks whether it is still
				// connected
				send(viewer, new Message("time", this.clock.millis()));
				seen = now;
			}
			viewer.complete();
		}
		catch (IOException | IllegalStateException ex) {
			// the browser is gone
			this.viewers.remove(viewer);
		}
		catch (InterruptedException ex) {
			viewer.complete();
			Thread.currentThread().interrupt();
		}
	}

	private static void send(SseEmitter viewer, Message message) throws IOException {
		viewer.send(Responses.event(message.name(), message.data()));
	}

	/** Waits until there is another frame to show, or some time has passed. */
	// A spurious wakeup only sends the time early, and equals would compare all shards.
	@SuppressWarnings({ "WaitNotInLoop", "ReferenceEquality" })
	private Frame next(SseEmitter viewer, Frame seen) throws InterruptedException {
		synchronized (this.frameLock) {
			if (this.frame == seen && this.viewers.contains(viewer)) {
				this.frameLock.wait(KEEP_ALIVE_INTERVAL.toMillis());
			}
			return this.frame;
		}
	}

	/** Ends all streams, because the web server would wait for them. */
	@Override
	public void stop() {
		super.stop();
		this.viewers.clear();
		synchronized (this.frameLock) {
			this.frameLock.notifyAll();
		}
	}

	@Override
	public void close() {
		stop();
		this.poller.shutdownNow();
		this.writers.shutdownNow();
	}

}
