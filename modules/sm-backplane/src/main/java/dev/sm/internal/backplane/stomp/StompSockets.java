package dev.sm.internal.backplane.stomp;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.Threads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.core.Ordered;
import org.springframework.web.socket.CloseStatus;
import org.springframework.web.socket.WebSocketHandler;
import org.springframework.web.socket.WebSocketMessage;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;
import org.springframework.web.socket.config.annotation.WebSocketTransportRegistration;
import org.springframework.web.socket.handler.WebSocketHandlerDecorator;
import org.springframework.web.socket.handler.WebSocketSessionDecorator;

/**
 * Knows this instance's STOMP sockets, and closes them with the status 1012 when they may
 * miss messages. A client then connects again, and knows that it must reload.
 * Thread-safe.
 */
public final class StompSockets implements WebSocketMessageBrokerConfigurer, Ordered {

	/** Gives Spring's outbound threads time to write the messages from before a gap. */
	private static final Duration CLOSE_DELAY = Duration.ofMillis(600);

	private static final Duration SPREAD = Duration.ofMillis(2400);

	private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(1);

	private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);

	/** A close can block, on a stuck client or in the application's listeners. */
	private static final int MAX_THREADS = 64;

	private static final Logger logger = LoggerFactory.getLogger(StompSockets.class);

	private final Map<String, Socket> open = new ConcurrentHashMap<>();

	private final Executor closers = Threads.boundedPool(Threads.numbered("sm-stomp-close"), MAX_THREADS,
			Duration.ofSeconds(1));

	private final BackgroundScheduler scheduler;

	private volatile boolean accepting;

	public StompSockets(BackgroundScheduler scheduler) {
		this.scheduler = scheduler;
	}

	@Override
	public void configureWebSocketTransport(WebSocketTransportRegistration registration) {
		registration.addDecoratorFactory(this::track);
	}

	/**
	 * The first decorator is the innermost, so those of the application still get the
	 * server's own session.
	 */
	@Override
	public int getOrder() {
		return HIGHEST_PRECEDENCE;
	}

	WebSocketHandler track(WebSocketHandler handler) {
		return new WebSocketHandlerDecorator(handler) {

			@Override
			public void afterConnectionEstablished(WebSocketSession session) throws Exception {
				Socket socket = new Socket(session);
				super.afterConnectionEstablished(socket);
				add(socket);
			}

			@Override
			public void afterConnectionClosed(WebSocketSession session, CloseStatus status) throws Exception {
				StompSockets.this.open.remove(session.getId());
				super.afterConnectionClosed(session, status);
			}

		};
	}

	/** Checks after adding, so that it misses no concurrent close or shutdown. */
	private void add(Socket socket) {
		this.open.put(socket.getId(), socket);
		if (!socket.isOpen()) {
			this.open.remove(socket.getId(), socket);
		}
		else if (!this.accepting) {
			this.closers.execute(socket::closeForRestart);
		}
	}

	boolean contains(String sessionId) {
		return this.open.containsKey(sessionId);
	}

	void startAccepting() {
		this.accepting = true;
	}

	/**
	 * Closes the sockets that are open now, spread over a few seconds, so that their
	 * clients do not all reconnect at the same time.
	 */
	void closeGradually() {
		List<Socket> sockets = List.copyOf(this.open.values());
		for (int i = 0; i < sockets.size(); i++) {
			Socket socket = sockets.get(i);
			this.scheduler.later(CLOSE_DELAY.toNanos() + SPREAD.toNanos() * i / sockets.size(),
					() -> this.closers.execute(socket::closeForRestart));
		}
	}

	/**
	 * Closes all sockets, and each new one until the next {@link #startAccepting()}. It
	 * waits, because the listeners of {@code SessionDisconnectEvent} may still send.
	 */
	void closeAll() {
		this.accepting = false;
		CompletableFuture<?>[] closes = this.open.values()
			.stream()
			.map((socket) -> CompletableFuture.runAsync(socket::closeForRestart, this.closers))
			.toArray(CompletableFuture<?>[]::new);
		try {
			CompletableFuture.allOf(closes).get(SHUTDOWN_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (ExecutionException | TimeoutException ex) {
			logger.debug("Some STOMP sockets have not closed, and are left to the web server", ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Keeps Spring's writes apart from the close. SockJS sends the status as an ordinary
	 * message, which a server refuses during another write.
	 */
	private static final class Socket extends WebSocketSessionDecorator {

		private final Lock writeLock = new ReentrantLock();

		private volatile boolean closing;

		Socket(WebSocketSession session) {
			super(session);
		}

		@Override
		public void sendMessage(WebSocketMessage<?> message) throws IOException {
			this.writeLock.lock();
			try {
				if (!this.closing) {
					super.sendMessage(message);
				}
			}
			finally {
				this.writeLock.unlock();
			}
		}

		void closeForRestart() {
			this.closing = true;
			awaitWrite();
			try {
				close(CloseStatus.SERVICE_RESTARTED);
			}
			catch (IOException | RuntimeException ex) {
				logger.debug("A STOMP socket has failed while it was closing", ex);
			}
		}

		private void awaitWrite() {
			try {
				if (this.writeLock.tryLock(WRITE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
					this.writeLock.unlock();
				}
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		}

	}

}
