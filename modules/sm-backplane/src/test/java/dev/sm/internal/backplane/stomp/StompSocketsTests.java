package dev.sm.internal.backplane.stomp;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.concurrent.Ticker;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.web.socket.CloseStatus;
import org.springframework.web.socket.TextMessage;
import org.springframework.web.socket.WebSocketHandler;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.handler.TextWebSocketHandler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.timeout;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

class StompSocketsTests {

	private final Map<Long, Runnable> timers = new TreeMap<>();

	private final Ticker ticker = mock();

	private final StompSockets sockets = new StompSockets(this.ticker);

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
		doAnswer((call) -> this.timers.put(call.getArgument(0), call.getArgument(1))).when(this.ticker)
			.later(anyLong(), any());
		this.sockets.accept();
	}

	@Test
	void aGapSpreadsTheClosesOfTheSocketsThatWereOpen() throws Exception {
		List<WebSocketSession> before = List.of(open("a"), open("b"), open("c"));
		this.sockets.closeGradually();
		WebSocketSession after = open("d");
		assertThat(this.timers).containsOnlyKeys(600_000_000L, 1_400_000_000L, 2_200_000_000L);
		this.timers.values().forEach(Runnable::run);
		for (WebSocketSession session : before) {
			awaitClose(session);
		}
		verify(after, never()).close(any());
	}

	@Test
	void stuckSocketsDoNotHoldUpEachOther() throws Exception {
		CompletableFuture<String> unstuck = new CompletableFuture<>();
		List<WebSocketSession> sessions = List.of(open("a"), open("b"));
		for (WebSocketSession session : sessions) {
			doAnswer((call) -> unstuck.join()).when(session).close(any());
		}
		this.sockets.closeGradually();
		this.timers.values().forEach(Runnable::run);
		for (WebSocketSession session : sessions) {
			awaitClose(session);
		}
		unstuck.complete("");
	}

	@Test
	void nothingIsWrittenOnceTheCloseHasBegun() throws Exception {
		WebSocketSession session = open("a");
		this.sockets.closeAll();
		this.tracked.get(0).sendMessage(new TextMessage("late"));
		verify(session, never()).sendMessage(any());
	}

	@Test
	void aSocketThatOpensDuringTheShutdownIsClosed() throws Exception {
		this.sockets.closeAll();
		awaitClose(open("a"));
	}

	@Test
	void closedSocketsAreForgotten() throws Exception {
		WebSocketSession session = open("a");
		assertThat(this.sockets.contains("a")).isTrue();
		this.handler.afterConnectionClosed(session, CloseStatus.NORMAL);
		assertThat(this.sockets.contains("a")).isFalse();
	}

	@Test
	void aSocketThatTheApplicationHasClosedAtOnceIsNotKept() throws Exception {
		WebSocketSession session = mock();
		when(session.getId()).thenReturn("a");
		this.handler.afterConnectionEstablished(session);
		assertThat(this.sockets.contains("a")).isFalse();
	}

	private WebSocketSession open(String id) throws Exception {
		WebSocketSession session = mock();
		when(session.getId()).thenReturn(id);
		when(session.isOpen()).thenReturn(true);
		this.handler.afterConnectionEstablished(session);
		return session;
	}

	private static void awaitClose(WebSocketSession session) throws IOException {
		verify(session, timeout(30_000)).close(CloseStatus.SERVICE_RESTARTED);
	}

}
