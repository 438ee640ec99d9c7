package dev.sm.internal.backplane.stomp;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.backplane.Backplane;
import dev.sm.internal.concurrent.ThrottledLogger;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.SmartLifecycle;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.MessageHandler;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessageType;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.simp.user.UserDestinationMessageHandler;
import org.springframework.messaging.simp.user.UserDestinationResult;
import org.springframework.messaging.support.ExecutorChannelInterceptor;
import org.springframework.messaging.support.InterceptableChannel;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.messaging.support.MessageHeaderAccessor;
import org.springframework.scheduling.TaskScheduler;

/**
 * Repeats on the other instances what Spring's simple broker and its handler of user
 * destinations get here. Thread-safe.
 * <p>
 * It is the last interceptor before these two handlers, so it sees only what all other
 * interceptors have let through, with their changes. A copy goes straight to the same
 * handler of each other instance, so it reaches no controller and is not sent on.
 */
public final class StompBridge implements SmartInitializingSingleton, SmartLifecycle {

	static final String TOPIC = "sm.stomp";

	/**
	 * Marks a message to a user. Spring makes one message of it for each local session,
	 * and these inherit the mark and stay here. Spring's own {@code simpOrigDestination}
	 * would not do, because it is a native header, which a client can set.
	 */
	private static final String LOCAL_HEADER = "smLocal";

	private static final int ALL_PERMITS = Integer.MAX_VALUE;

	private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(StompBridge.class),
			Duration.ofMinutes(1));

	private final Backplane backplane;

	private final SimpleBrokerMessageHandler broker;

	private final UserDestinationMessageHandler userDestinations;

	private final StompSockets sockets;

	private final TaskScheduler scheduler;

	/** Each running handler holds one permit, so that the stop can wait for them. */
	private final Semaphore handlers = new Semaphore(ALL_PERMITS);

	private volatile State state = State.NEW;

	public StompBridge(Backplane backplane, SimpleBrokerMessageHandler broker,
			UserDestinationMessageHandler userDestinations, StompSockets sockets, TaskScheduler scheduler) {
		this.scheduler = scheduler;
		this.backplane = backplane;
		this.broker = broker;
		this.userDestinations = userDestinations;
		this.sockets = sockets;
	}

	@Override
	public void afterSingletonsInstantiated() {
		((InterceptableChannel) this.broker.getBrokerChannel()).addInterceptor(new Interceptor());
		// what a client sends straight to a topic never passes the broker channel
		((InterceptableChannel) this.broker.getClientInboundChannel()).addInterceptor(new Interceptor());
	}

	/** Returns the message for the local handler, or {@code null} if it must get none. */
	private @Nullable Message<?> forward(Message<?> message, MessageHandler handler) {
		MessageHeaders headers = message.getHeaders();
		String destination = SimpMessageHeaderAccessor.getDestination(headers);
		if (destination == null || SimpMessageHeaderAccessor.getMessageType(headers) != SimpMessageType.MESSAGE
				|| headers.containsKey(LOCAL_HEADER)) {
			return message;
		}
		if (handler.equals(this.broker) && hasBrokerPrefix(destination)) {
			publish(RelayedHeaders.Target.BROKER, destination, null, message);
		}
		return handler.equals(this.userDestinations) ? forwardToUser(destination, message) : message;
	}

	private boolean hasBrokerPrefix(String destination) {
		Collection<String> prefixes = this.broker.getDestinationPrefixes();
		return prefixes.isEmpty() || prefixes.stream().anyMatch(destination::startsWith);
	}

	/**
	 * A message to a user may name a session. If that is one of the user's, Spring
	 * delivers only to it. Otherwise it is the sender's, and all of the user's sessions
	 * get the message.
	 */
	private @Nullable Message<?> forwardToUser(String destination, Message<?> message) {
		UserDestinationResult local = this.userDestinations.getUserDestinationResolver().resolveDestination(message);
		if (local == null) {
			return message;
		}
		String sessionId = SimpMessageHeaderAccessor.getSessionId(message.getHeaders());
		boolean onlyToSession = sessionId != null && local.getSessionIds().contains(sessionId);
		// a client's frame names the client's own session, which may have closed by now
		boolean namesSender = !onlyToSession
				&& SimpMessageHeaderAccessor.getSessionAttributes(message.getHeaders()) != null;
		if (sessionId != null && !namesSender && !this.sockets.contains(sessionId)) {
			publish(RelayedHeaders.Target.USER_DESTINATIONS, destination, sessionId, message);
			// Spring does not know that session, and would deliver to the user's others
			return onlyToSession ? markLocal(message) : null;
		}
		if (!onlyToSession) {
			publish(RelayedHeaders.Target.USER_DESTINATIONS, destination, null, message);
		}
		return markLocal(message);
	}

	private void publish(RelayedHeaders.Target target, String destination, @Nullable String sessionId,
			Message<?> message) {
		// Spring writes no other payload to a client, and logs that itself
		if (message.getPayload() instanceof byte[] body) {
			this.backplane.publishToOthers(TOPIC,
					RelayedHeaders.of(target, destination, sessionId, message).encode(body));
		}
	}

	private static Message<?> markLocal(Message<?> message) {
		MessageHeaderAccessor accessor = MessageHeaderAccessor.getMutableAccessor(message);
		accessor.setHeader(LOCAL_HEADER, true);
		return MessageBuilder.createMessage(message.getPayload(), accessor.getMessageHeaders());
	}

	private void receive(byte[] encoded) {
		try {
			RelayedHeaders frame = RelayedHeaders.decode(encoded);
			Message<byte[]> copy = frame.toMessage(RelayedHeaders.decodeBody(encoded));
			if (frame.target() == RelayedHeaders.Target.BROKER) {
				this.broker.handleMessage(copy);
			}
			else if (frame.sessionId() == null || this.sockets.contains(frame.sessionId())) {
				this.userDestinations.handleMessage(markLocal(copy));
			}
		}
		catch (RuntimeException ex) {
			// If this counted as a gap, one client could close all sockets with a frame
			// that is refused here.
			this.logger.failed("The delivery of a STOMP message from another instance", ex);
		}
	}

	@Override
	public void start() {
		if (this.state == State.NEW) {
			this.backplane.subscribe(TOPIC, this::receive, this.sockets::closeGradually);
		}
		this.sockets.startAccepting();
		this.state = State.RUNNING;
	}

	/**
	 * Waits for running {@code @MessageMapping} methods. Spring does so only after the
	 * backplane has stopped, when their replies would reach nobody.
	 */
	@Override
	public void stop() {
		this.state = State.STOPPED;
		try {
			if (this.handlers.tryAcquire(ALL_PERMITS, STOP_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
				this.handlers.release(ALL_PERMITS);
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	/**
	 * Waits for {@code @Scheduled} methods too, which Boot runs on the broker's
	 * scheduler.
	 */
	@Override
	public void stop(Runnable callback) {
		stop();
		if (this.scheduler instanceof SmartLifecycle lifecycle && lifecycle.isRunning()) {
			lifecycle.stop(callback);
		}
		else {
			callback.run();
		}
	}

	@Override
	public boolean isRunning() {
		return this.state == State.RUNNING;
	}

	/**
	 * Starts just before Boot's web server. With an earlier subscription, the first
	 * clients would get what was sent while this instance was booting.
	 */
	@Override
	public int getPhase() {
		return DEFAULT_PHASE - 2048 - 1;
	}

	private final class Interceptor implements ExecutorChannelInterceptor {

		@Override
		public @Nullable Message<?> beforeHandle(Message<?> message, MessageChannel channel, MessageHandler handler) {
			Message<?> local = forward(message, handler);
			if (local != null) {
				StompBridge.this.handlers.acquireUninterruptibly();
			}
			return local;
		}

		/** Spring calls this only if {@link #beforeHandle} has returned a message. */
		@Override
		public void afterMessageHandled(Message<?> message, MessageChannel channel, MessageHandler handler,
				@Nullable Exception ex) {
			StompBridge.this.handlers.release();
		}

	}

	private enum State {

		NEW, RUNNING, STOPPED

	}

}
