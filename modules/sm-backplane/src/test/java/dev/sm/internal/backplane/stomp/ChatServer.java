package dev.sm.internal.backplane.stomp;

import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.backplane.TestInstances;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import org.apache.tomcat.websocket.server.WsSci;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.servlet.context.AnnotationConfigServletWebServerApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.MessageHandler;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.messaging.handler.annotation.SendTo;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessageType;
import org.springframework.messaging.simp.SimpMessagingTemplate;
import org.springframework.messaging.simp.annotation.SendToUser;
import org.springframework.messaging.simp.annotation.SubscribeMapping;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.simp.config.ChannelRegistration;
import org.springframework.messaging.simp.config.MessageBrokerRegistry;
import org.springframework.messaging.simp.user.UserDestinationMessageHandler;
import org.springframework.messaging.support.AbstractSubscribableChannel;
import org.springframework.messaging.support.ChannelInterceptor;
import org.springframework.messaging.support.ExecutorChannelInterceptor;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.authorization.AuthorizationManager;
import org.springframework.security.config.annotation.web.socket.EnableWebSocketSecurity;
import org.springframework.security.messaging.access.intercept.MessageMatcherDelegatingAuthorizationManager;
import org.springframework.stereotype.Controller;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.socket.config.annotation.EnableWebSocketMessageBroker;
import org.springframework.web.socket.config.annotation.StompEndpointRegistry;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;
import org.springframework.web.socket.messaging.SessionDisconnectEvent;

import static org.awaitility.Awaitility.await;

/** One instance of a chat on Tomcat, behind Spring Security's rules for messages. */
final class ChatServer implements AutoCloseable {

	private static final HttpClient HTTP = HttpClient.newHttpClient();

	final TestInstances.Node node;

	final SimpMessagingTemplate template;

	final Chat chat = new Chat();

	final AnnotationConfigServletWebServerApplicationContext context = new AnnotationConfigServletWebServerApplicationContext();

	ChatServer(TestInstances.Node node, WebSocketMessageBrokerConfigurer configurer) {
		this.node = node;
		StompSockets sockets = new StompSockets(node.scheduler);
		this.context.register(Application.class, StompShutdown.class);
		this.context.registerBean(Chat.class, () -> this.chat);
		this.context.registerBean(WebSocketMessageBrokerConfigurer.class, () -> configurer);
		this.context.registerBean(StompSockets.class, () -> sockets);
		this.context.registerBean(StompBridge.class,
				() -> new StompBridge(node.backplane, broker(),
						this.context.getBean(UserDestinationMessageHandler.class), sockets,
						this.context.getBean("messageBrokerTaskScheduler", TaskScheduler.class)));
		this.context.refresh();
		this.template = this.context.getBean(SimpMessagingTemplate.class);
	}

	private SimpleBrokerMessageHandler broker() {
		return this.context.getBean("simpleBrokerMessageHandler", SimpleBrokerMessageHandler.class);
	}

	StompClient connect(String user, String... destinations) {
		StompClient client = new StompClient(url("/stomp"), user);
		List.of(destinations).forEach((destination) -> subscribe(client, destination));
		return client;
	}

	/** Returns when the broker has the subscription. */
	void subscribe(StompClient client, String destination, String... headers) {
		AtomicInteger handled = this.context.getBean(Application.class).handledSubscriptions;
		int expected = handled.get() + this.context.getBean("clientInboundChannel", AbstractSubscribableChannel.class)
			.getSubscribers()
			.size();
		client.subscribe(destination, headers);
		await().pollInterval(Duration.ofMillis(2)).until(() -> handled.get() == expected);
	}

	/**
	 * Opens a socket, and returns the status with which it closes. It uses the JDK's
	 * client, because Tomcat's reports 1012 as 1002.
	 */
	CompletableFuture<Integer> closeStatus(String path, String user) {
		CompletableFuture<Integer> status = new CompletableFuture<>();
		CompletableFuture<Boolean> connected = new CompletableFuture<>();
		WebSocket.Listener listener = new WebSocket.Listener() {
			@Override
			public CompletableFuture<?> onText(WebSocket socket, CharSequence text, boolean last) {
				connected.complete(true);
				socket.request(1);
				return connected;
			}

			@Override
			public CompletableFuture<?> onClose(WebSocket socket, int code, String reason) {
				status.complete(code);
				return status;
			}
		};
		WebSocket socket = HTTP.newWebSocketBuilder()
			.header("user", user)
			.buildAsync(URI.create(url(path)), listener)
			.join();
		if (path.equals("/stomp")) { // with SockJS, the server speaks first
			socket.sendText("CONNECT\naccept-version:1.2\n\n\0", true).join();
		}
		connected.orTimeout(30, TimeUnit.SECONDS).join();
		return status;
	}

	private String url(String path) {
		return "ws://127.0.0.1:" + Objects.requireNonNull(this.context.getWebServer()).getPort() + path;
	}

	/** Stops in the order of an application's phases. */
	@Override
	public void close() {
		if (this.context.isActive()) {
			this.context.getBean(StompShutdown.class).stop();
			this.context.getBean(StompBridge.class).stop();
			this.node.stop();
			this.context.close();
		}
	}

	@Controller
	final class Chat {

		final AtomicInteger calls = new AtomicInteger();

		final CompletableFuture<String> slowReply = new CompletableFuture<>();

		@MessageMapping("/say")
		@SendTo("/topic/news")
		String say(String text) {
			this.calls.incrementAndGet();
			return text.equals("slow") ? this.slowReply.join() : text;
		}

		@MessageMapping("/all-mine")
		@SendToUser("/queue/mail")
		String toAllSessions(String text) {
			return text;
		}

		@MessageMapping("/session")
		@SendToUser(destinations = "/queue/mail", broadcast = false)
		String session(SimpMessageHeaderAccessor headers) {
			return String.valueOf(headers.getSessionId());
		}

		@SubscribeMapping("/welcome")
		String welcome() {
			return "welcome";
		}

		@EventListener
		void onDisconnect(SessionDisconnectEvent event) {
			ChatServer.this.template.convertAndSend("/topic/left", Objects.requireNonNull(event.getUser()).getName());
		}

	}

	@Configuration(proxyBeanMethods = false)
	@EnableWebSocketMessageBroker
	@EnableWebSocketSecurity
	static class Application implements WebSocketMessageBrokerConfigurer {

		private final AtomicInteger handledSubscriptions = new AtomicInteger();

		@Bean
		static TomcatServletWebServerFactory tomcat() {
			TomcatServletWebServerFactory factory = new TomcatServletWebServerFactory(0);
			factory.setAddress(InetAddress.getLoopbackAddress());
			factory.addContextCustomizers((context) -> context.addServletContainerInitializer(new WsSci(), null));
			return factory;
		}

		@Bean
		static DispatcherServlet dispatcherServlet() {
			return new DispatcherServlet();
		}

		@Bean
		static Filter login() {
			return (request, response, chain) -> chain
				.doFilter(new HttpServletRequestWrapper((HttpServletRequest) request) {
					@Override
					public Principal getUserPrincipal() {
						return new TestingAuthenticationToken(getHeader("user"), "", "ROLE_" + getHeader("user"));
					}
				}, response);
		}

		@Bean
		static AuthorizationManager<Message<?>> rules(MessageMatcherDelegatingAuthorizationManager.Builder messages) {
			return messages.simpMessageDestMatchers("/topic/official")
				.hasRole("admin")
				.anyMessage()
				.permitAll()
				.build();
		}

		/** Turns off the check of CSRF tokens, which needs an HTTP session. */
		@Bean
		static ChannelInterceptor csrfChannelInterceptor() {
			return new ChannelInterceptor() {
			};
		}

		@Override
		public void registerStompEndpoints(StompEndpointRegistry registry) {
			registry.addEndpoint("/stomp");
			registry.addEndpoint("/sockjs").withSockJS();
		}

		@Override
		public void configureMessageBroker(MessageBrokerRegistry registry) {
			registry.setApplicationDestinationPrefixes("/app").setPreservePublishOrder(true);
		}

		@Override
		public void configureClientInboundChannel(ChannelRegistration registration) {
			registration.interceptors(new ExecutorChannelInterceptor() {
				@Override
				public void afterMessageHandled(Message<?> message, MessageChannel channel, MessageHandler handler,
						@Nullable Exception ex) {
					if (SimpMessageHeaderAccessor.getMessageType(message.getHeaders()) == SimpMessageType.SUBSCRIBE) {
						Application.this.handledSubscriptions.incrementAndGet();
					}
				}
			});
		}

	}

}
