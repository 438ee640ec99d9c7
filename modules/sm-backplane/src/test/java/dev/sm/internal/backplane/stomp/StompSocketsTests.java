package dev.sm.internal.backplane.stomp;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.concurrent.ManualScheduler;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.web.socket.CloseStatus;
import org.springframework.web.socket.TextMessage;
import org.springframework.web.socket.WebSocketHandler;
import org.springframework.web.socket.WebSocketMessage;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.adapter.standard.StandardWebSocketSession;
import org.springframework.web.socket.handler.TextWebSocketHandler;
import org.springframework.web.socket.handler.WebSocketSessionDecorator;

import static org.assertj.core.api.Assertions.assertThat;

class StompSocketsTests {

	private final ManualScheduler scheduler = new ManualScheduler();

	private final StompSockets sockets = new StompSockets(this.scheduler);

	/** The sessions as Spring gets them. */
	private final List<WebSocketSession> tracked = new ArrayList<>();

	private final WebSocketHandler handler = this.sockets.track(new TextWebSocketHandler() {
		@Override
		public void afterConnectionEstablished(WebSocketSession session) {
			StompSocketsTests.this.tracked.add(session);
		}
	});

	@BeforeEach
	void start() {
		this.sockets.startAccepting();
	}

	@Test
	void aGapSpreadsTheClosesOfTheSocketsThatWereOpen() throws Exception {
		List<Socket> before = List.of(open("a"), open("b"), open("c"));
		this.sockets.closeGradually();
		Socket after = open("d");
		assertThat(this.scheduler.dueTimes()).containsExactly(600_000_000L, 1_400_000_000L, 2_200_000_000L);
		this.scheduler.runFor(Duration.ofSeconds(3));
		for (Socket session : before) {
			awaitClose(session);
		}
		assertThat(after.closed).isNotDone();
	}

	@Test
	void stuckSocketsDoNotHoldUpEachOther() throws Exception {
		CompletableFuture<String> unstuck = new CompletableFuture<>();
		List<Socket> sessions = List.of(open("a"), open("b"));
		for (Socket session : sessions) {
			session.unstuck = unstuck;
		}
		this.sockets.closeGradually();
		this.scheduler.runFor(Duration.ofSeconds(3));
		for (Socket session : sessions) {
			awaitClose(session);
		}
		unstuck.complete("");
	}

	@Test
	void nothingIsWrittenOnceTheCloseHasBegun() throws Exception {
		Socket session = open("a");
		this.sockets.closeAll();
		this.tracked.get(0).sendMessage(new TextMessage("late"));
		assertThat(session.written).isEmpty();
	}

	@Test
	void aSocketThatOpensDuringTheShutdownIsClosed() throws Exception {
		this.sockets.closeAll();
		awaitClose(open("a"));
	}

	@Test
	void closedSocketsAreForgotten() throws Exception {
		Socket session = open("a");
		assertThat(this.sockets.contains("a")).isTrue();
		this.handler.afterConnectionClosed(session, CloseStatus.NORMAL);
		assertThat(this.sockets.contains("a")).isFalse();
	}

	@Test
	void aSocketThatTheApplicationHasClosedImmediatelyIsNotKept() throws Exception {
		Socket session = new Socket("a");
		session.close(CloseStatus.NORMAL);
		this.handler.afterConnectionEstablished(session);
		assertThat(this.sockets.contains("a")).isFalse();
	}

	private Socket open(String id) throws Exception {
		Socket session = new Socket(id);
		this.handler.afterConnectionEstablished(session);
		return session;
	}

	private static void awaitClose(Socket session) {
		assertThat(session.closed).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(CloseStatus.SERVICE_RESTARTED);
	}

	/** Has only what sm uses of a session. The session that it wraps is never opened. */
	private static final class Socket extends WebSocketSessionDecorator {

		private final String id;

		private final List<WebSocketMessage<?>> written = new ArrayList<>();

		private final CompletableFuture<CloseStatus> closed = new CompletableFuture<>();

		private CompletableFuture<?> unstuck = CompletableFuture.completedFuture(null);

		Socket(String id) {
			super(new StandardWebSocketSession(null, null, null, null));
			this.id = id;
		}

		@Override
		public String getId() {
			return this.id;
		}

		@Override
		public boolean isOpen() {
			return !this.closed.isDone();
		}

		@Override
		public void sendMessage(WebSocketMessage<?> message) {
			this.written.add(message);
		}

		@Override
		public void close(CloseStatus status) {
			this.closed.complete(status);
			this.unstuck.join();
		}

	}

}
