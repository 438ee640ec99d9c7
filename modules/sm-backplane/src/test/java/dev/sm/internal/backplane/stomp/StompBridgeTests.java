package dev.sm.internal.backplane.stomp;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import dev.sm.internal.backplane.TestInstances;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.MessageDeliveryException;
import org.springframework.messaging.MessageHandler;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.simp.config.ChannelRegistration;
import org.springframework.messaging.simp.config.MessageBrokerRegistry;
import org.springframework.messaging.simp.stomp.StompHeaders;
import org.springframework.messaging.support.ChannelInterceptor;
import org.springframework.messaging.support.ExecutorChannelInterceptor;
import org.springframework.messaging.support.InterceptableChannel;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.util.AntPathMatcher;
import org.springframework.util.MimeTypeUtils;
import org.springframework.web.socket.config.annotation.StompEndpointRegistry;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Two instances with real servers and clients. A sender's order is kept, so what has not
 * come before its text "end" never comes.
 */
@Tag("full")
class StompBridgeTests {

	private static final String NEWS = "/topic/news";

	private static final String MAIL = "/user/queue/mail";

	private static final Duration PATIENCE = Duration.ofSeconds(30);

	private static final Consumer<MessageBrokerRegistry> USUAL = (
			registry) -> registry.enableSimpleBroker("/topic", "/queue").setSelectorHeaderName("selector");

	@Nested
	@TestInstance(TestInstance.Lifecycle.PER_CLASS)
	class WithPreservedReceiveOrder extends Delivery {

		WithPreservedReceiveOrder() {
			super(true);
		}

	}

	@Nested
	@TestInstance(TestInstance.Lifecycle.PER_CLASS)
	class WithOneInboundThread extends Delivery {

		WithOneInboundThread() {
			super(false);
		}

	}

	abstract static class Delivery {

		private final Cluster cluster;

		private final ChatServer a;

		private final ChatServer b;

		Delivery(boolean preserveReceiveOrder) {
			this.cluster = new Cluster(USUAL, preserveReceiveOrder);
			this.a = this.cluster.a;
			this.b = this.cluster.b;
		}

		@AfterAll
		void stop() {
			this.cluster.close();
		}

		private List<StompClient> onBoth(String user) {
			return List.of(this.a.connect(user, NEWS, MAIL), this.b.connect(user, NEWS, MAIL));
		}

		@Test
		void aTopicReachesAllClientsOnceAndInOrder() {
			List<StompClient> clients = onBoth("ann");
			List<String> texts = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
			for (ChatServer sender : List.of(this.a, this.b)) {
				texts.forEach((text) -> sender.template.convertAndSend(NEWS, text));
				sender.template.convertAndSend(NEWS, "end");
				assertGot(clients, texts.toArray(String[]::new));
			}
		}

		@Test
		void aControllerRunsOnceAndItsReplyReachesAll() {
			List<StompClient> clients = onBoth("bea");
			clients.get(0).send("/app/say", "hello");
			clients.get(0).send(NEWS, "end");
			assertGot(clients, "hello");
			assertThat(this.a.chat.calls).hasValue(1);
			assertThat(this.b.chat.calls).hasValue(0);
		}

		@Test
		void aUserGetsMessagesInAllSessionsAndNobodyElseDoes() {
			List<StompClient> sessions = onBoth("sales/cid");
			List<StompClient> others = onBoth("sales");
			this.a.template.convertAndSendToUser("sales/cid", "/queue/mail", "pushed");
			assertThat(sessions).extracting((each) -> each.nextFrame().getKey().getDestination()).containsOnly(MAIL);
			sessions.get(0).send("/app/all-mine", "replied");
			assertThat(sessions).extracting(StompClient::next).containsOnly("replied");
			others.get(0).send("/user/sales%2Fcid/queue/mail", "direct");
			assertThat(sessions).extracting(StompClient::next).containsOnly("direct");
			others.get(0).send(NEWS, "end");
			assertGot(sessions);
			assertGot(others);
		}

		@Test
		void aMessageForOneSessionReachesOnlyThatFromEitherInstance() {
			List<StompClient> sessions = onBoth("dan");
			sessions.get(0).send("/app/session", "");
			String id = sessions.get(0).next();
			for (ChatServer sender : List.of(this.a, this.b)) {
				sender.template.convertAndSendToUser(id, "/queue/mail", "by id", session(id).getMessageHeaders());
				sender.template.convertAndSendToUser("dan", "/queue/mail", "by name", session(id).getMessageHeaders());
				assertThat(List.of(sessions.get(0).next(), sessions.get(0).next())).containsExactly("by id", "by name");
				sender.template.convertAndSend(NEWS, "end");
				assertGot(sessions);
			}
		}

		@Test
		void aFrameOfAClientThatHasLeftReachesItsUser() {
			List<StompClient> sessions = onBoth("dora");
			SimpMessageHeaderAccessor headers = session("closed");
			headers.setSessionAttributes(Map.of());
			this.a.template.convertAndSendToUser("dora", "/queue/mail", "bye", headers.getMessageHeaders());
			assertThat(sessions).extracting(StompClient::next).containsOnly("bye");
		}

		@Test
		void theReplyToASubscriptionStaysWithItsClient() {
			List<StompClient> clients = onBoth("eve");
			this.b.subscribe(clients.get(1), "/app/welcome");
			this.a.subscribe(clients.get(0), "/app/welcome");
			assertThat(clients).extracting(StompClient::next).containsOnly("welcome");
			this.a.template.convertAndSend(NEWS, "end");
			assertGot(clients);
		}

		@Test
		void headersAndBytesArriveAndSelectorsApply() {
			StompClient client = this.b.connect("fay");
			this.b.subscribe(client, "/topic/files", "selector", "headers.color == 'red' and headers.rank == 2");
			byte[] body = { 0, -1, -128, 10 };
			for (String color : List.of("blue", "red")) {
				SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
				headers.setNativeHeaderValues("color", List.of(color, "grün:"));
				headers.setHeader("rank", 2);
				headers.setContentType(MimeTypeUtils.APPLICATION_OCTET_STREAM);
				this.a.template.send("/topic/files", MessageBuilder.createMessage(body, headers.getMessageHeaders()));
			}
			Map.Entry<StompHeaders, byte[]> frame = client.nextFrame();
			assertThat(frame.getValue()).isEqualTo(body);
			assertThat(frame.getKey().get("color")).containsExactly("red", "grün:");
			assertThat(frame.getKey().getContentType()).isEqualTo(MimeTypeUtils.APPLICATION_OCTET_STREAM);
		}

		@Test
		void aClientsHeadersDoNotChangeWhoGetsAFrame() {
			List<StompClient> clients = onBoth("gus");
			clients.get(0).send(NEWS, "public", "smLocal", "true", "simpOrigDestination", MAIL);
			clients.get(0).send("/topic/other", "smuggled", "simpOrigDestination", NEWS, "simpDestination", NEWS);
			clients.get(0).send(NEWS, "end");
			assertGot(clients, "public");
		}

		@Test
		void aFrameThatSecurityRefusesReachesNobody() {
			List<StompClient> clients = List.of(this.a.connect("admin", "/topic/official"),
					this.b.connect("hal", "/topic/official"));
			StompClient intruder = this.a.connect("mallory");
			intruder.send("/topic/official", "forged");
			await().until(() -> this.cluster.failures.stream().anyMatch(AccessDeniedException.class::isInstance));
			clients.get(0).send("/topic/official", "end");
			assertGot(clients);
		}

		@Test
		void interceptorsDecideWhatTravelsAndSeeItOnce() {
			List<StompClient> clients = onBoth("ida");
			this.a.template.convertAndSend(NEWS, "change");
			this.a.template.convertAndSend(NEWS, "keep from the broker");
			for (String text : List.of("drop", "change", "end")) {
				clients.get(0).send(NEWS, text);
			}
			assertGot(clients, "change!", "change!");
		}

		@Test
		void aRefusalAtTheReceiverIsNoGap() {
			StompClient client = this.b.connect("jon", NEWS, MAIL);
			this.a.template.convertAndSendToUser("jon", "/queue/mail", "keep from sessions");
			this.a.template.convertAndSend(NEWS, "end");
			assertThat(client.untilEnd()).isEmpty();
			assertThat(this.b.node.backplane.status().gaps()).isEmpty();
		}

		@Test
		void aMessageThatIsTooLargeFailsItsSenderAndReachesNobody() {
			List<StompClient> clients = onBoth("kim");
			assertThatExceptionOfType(MessageDeliveryException.class)
				.isThrownBy(() -> this.a.template.convertAndSend(NEWS, "x".repeat(1024 * 1024)))
				.havingRootCause()
				.withMessageContaining("the limit is");
			this.a.template.convertAndSend(NEWS, "end");
			assertGot(clients);
		}

	}

	@Test
	void aBrokerWithoutPrefixesDeliversEachMessageOnce() {
		try (Cluster cluster = new Cluster((registry) -> registry.setUserDestinationPrefix("/user"), false)) {
			List<StompClient> clients = List.of(cluster.a.connect("ann", "/any", MAIL),
					cluster.b.connect("ann", "/any", MAIL));
			StompClient wildcard = cluster.b.connect("bob", "/any", "/queue/*", "/user/ann/queue/mail");
			cluster.a.template.convertAndSendToUser("ann", "/queue/mail", "mail");
			cluster.a.template.convertAndSend("/any", "end");
			assertGot(clients, "mail");
			assertThat(wildcard.untilEnd()).as("only the message for the session on b").hasSize(1);
		}
	}

	@Test
	void theApplicationsOwnPrefixesAndSeparatorApply() {
		try (Cluster cluster = new Cluster((registry) -> registry.setUserDestinationPrefix("/private")
			.setPathMatcher(new AntPathMatcher("."))
			.enableSimpleBroker("room.", "inbox."), false)) {
			StompClient client = cluster.b.connect("ann", "room.*", "/private/inbox.mail");
			cluster.a.template.convertAndSendToUser("ann", "inbox.mail", "mail");
			cluster.a.template.convertAndSend("room.1", "end");
			assertThat(client.untilEnd()).containsExactly("mail");
		}
	}

	@Test
	void aGapClosesWebSocketsAndSockJs() {
		try (Cluster cluster = new Cluster(USUAL, false)) {
			List<CompletableFuture<Integer>> statuses = List.of(cluster.a.closeStatus("/stomp", "ann"),
					cluster.b.closeStatus("/sockjs/1/id/websocket", "bob"));
			cluster.a.node.backplane.publish(StompBridge.TOPIC, new byte[0]);
			statuses.forEach((status) -> assertThat(status).succeedsWithin(PATIENCE).isEqualTo(1012));
		}
	}

	@Test
	void aStopPassesOnFarewellsAndTheRepliesOfRunningControllers() {
		try (Cluster cluster = new Cluster(USUAL, false)) {
			StompClient leaving = cluster.a.connect("ann");
			StompClient staying = cluster.b.connect("bob", NEWS, "/topic/left");
			leaving.send("/app/say", "slow");
			await().until(() -> cluster.a.chat.calls.get() == 1);
			StompBridge bridge = cluster.a.context.getBean(StompBridge.class);
			CompletableFuture<Void> stop = CompletableFuture.runAsync(cluster.a::close);
			assertThat(staying.next()).isEqualTo("ann");
			await().until(() -> !bridge.isRunning());
			cluster.a.chat.slowReply.complete("late");
			assertThat(staying.next()).isEqualTo("late");
			assertThat(stop).succeedsWithin(PATIENCE);
			assertThat(cluster.b.node.backplane.status().gaps()).isEmpty();
		}
	}

	private static void assertGot(List<StompClient> clients, String... texts) {
		assertThat(clients).extracting(StompClient::untilEnd).containsOnly(List.of(texts));
	}

	private static SimpMessageHeaderAccessor session(String id) {
		SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
		headers.setSessionId(id);
		headers.setLeaveMutable(true);
		return headers;
	}

	private static final class Cluster implements AutoCloseable {

		private final TestInstances instances = new TestInstances();

		/** What the inbound interceptors of the instance "a" have thrown. */
		private final List<Exception> failures = new CopyOnWriteArrayList<>();

		private final ChatServer a;

		private final ChatServer b;

		Cluster(Consumer<MessageBrokerRegistry> broker, boolean preserveReceiveOrder) {
			WebSocketMessageBrokerConfigurer configurer = new WebSocketMessageBrokerConfigurer() {
				@Override
				public void registerStompEndpoints(StompEndpointRegistry registry) {
					registry.setPreserveReceiveOrder(preserveReceiveOrder);
				}

				@Override
				public void configureMessageBroker(MessageBrokerRegistry registry) {
					broker.accept(registry);
					registry.configureBrokerChannel().interceptors(new Moderator());
				}

				@Override
				public void configureClientInboundChannel(ChannelRegistration registration) {
					registration.interceptors(new Moderator())
						.taskExecutor()
						.corePoolSize(preserveReceiveOrder ? 4 : 1);
				}
			};
			this.a = new ChatServer(this.instances.add("a"), configurer);
			this.b = new ChatServer(this.instances.add("b"), configurer);
			this.a.context.getBean("clientInboundChannel", InterceptableChannel.class)
				.addInterceptor(0, new ChannelInterceptor() {
					@Override
					public void afterSendCompletion(Message<?> message, MessageChannel channel, boolean sent,
							@Nullable Exception ex) {
						if (ex != null) {
							Cluster.this.failures.add(ex);
						}
					}
				});
			this.instances.start();
		}

		@Override
		public void close() {
			this.a.close();
			this.b.close();
			this.instances.close();
		}

	}

	/** Does to a message what its text says. */
	private static final class Moderator implements ExecutorChannelInterceptor {

		@Override
		public @Nullable Message<?> preSend(Message<?> message, MessageChannel channel) {
			String text = text(message);
			if (text.startsWith("change")) {
				return MessageBuilder.createMessage((text + "!").getBytes(StandardCharsets.UTF_8),
						message.getHeaders());
			}
			boolean toSession = String.valueOf(SimpMessageHeaderAccessor.getDestination(message.getHeaders()))
				.contains("-user");
			return (text.equals("drop") || (toSession && text.equals("keep from sessions"))) ? null : message;
		}

		@Override
		public @Nullable Message<?> beforeHandle(Message<?> message, MessageChannel channel, MessageHandler handler) {
			return (handler instanceof SimpleBrokerMessageHandler && text(message).equals("keep from the broker"))
					? null : message;
		}

		private static String text(Message<?> message) {
			return new String((byte[]) message.getPayload(), StandardCharsets.UTF_8);
		}

	}

}
