package dev.sm.autoconfigure.backplane;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import dev.sm.internal.backplane.stomp.StompBridge;
import dev.sm.internal.call.Instances;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.LazyInitializationExcludeFilter;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.tomcat.autoconfigure.servlet.TomcatServletWebServerAutoConfiguration;
import org.springframework.boot.webmvc.autoconfigure.DispatcherServletAutoConfiguration;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.messaging.Message;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.simp.SimpMessagingTemplate;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.simp.config.MessageBrokerRegistry;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.web.socket.TextMessage;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.client.standard.StandardWebSocketClient;
import org.springframework.web.socket.config.annotation.EnableWebSocketMessageBroker;
import org.springframework.web.socket.config.annotation.StompEndpointRegistry;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;
import org.springframework.web.socket.handler.TextWebSocketHandler;
import org.springframework.web.socket.messaging.SessionDisconnectEvent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

class StompConfigurationTests {

	private static final String ENABLED = "sm.backplane.stomp.enabled=true";

	@AutoClose
	private final Instances instances = new Instances();

	@Test
	@Tag("full")
	void lazyInstancesWorkAfterAPauseAndThroughAStop() throws Exception {
		ConfigurableApplicationContext a = start("a", Chat.class, ENABLED, "spring.main.lazy-initialization=true");
		ConfigurableApplicationContext b = start("b", Chat.class, ENABLED, "spring.main.lazy-initialization=true");
		b.pause();
		b.restart();
		subscribe(a);
		BlockingQueue<String> frames = subscribe(b);
		a.getBean(SimpMessagingTemplate.class).convertAndSend("/topic/news", "hello");
		ThreadPoolTaskScheduler scheduler = a.getBean("messageBrokerTaskScheduler", ThreadPoolTaskScheduler.class);
		SimpMessagingTemplate template = a.getBean(SimpMessagingTemplate.class);
		scheduler.execute(() -> {
			await().until(() -> !scheduler.isRunning());
			template.convertAndSend("/topic/news", "from a job");
		});
		await().until(() -> scheduler.getActiveCount() > 0);
		a.close();
		assertThat(frames.poll(30, TimeUnit.SECONDS)).contains("hello");
		assertThat(frames.poll(30, TimeUnit.SECONDS)).contains("left with 1012");
		assertThat(frames.poll(30, TimeUnit.SECONDS)).contains("from a job");
	}

	@Test
	@Tag("full")
	void theBrokerStaysLocalWithoutTheProperty() {
		assertThat(start("a", Chat.class).getBeansOfType(StompBridge.class)).isEmpty();
	}

	@Test
	@Tag("full")
	void theStartFailsWithoutABroker() {
		assertThatException().isThrownBy(() -> start("a", Web.class, ENABLED))
			.havingRootCause()
			.withMessageContaining("has no @EnableWebSocketMessageBroker");
	}

	@Test
	@Tag("full")
	void theStartFailsWithARelay() {
		assertThatException().isThrownBy(() -> start("a", Relay.class, ENABLED))
			.havingRootCause()
			.withMessageContaining("has a broker relay");
	}

	@Test
	void thePropertyStartsTheBridge() {
		assertThat(start("a", Chat.class, ENABLED).getBean(StompBridge.class).isRunning()).isTrue();
	}

	private ConfigurableApplicationContext start(String id, Class<?> application, String... properties) {
		return this.instances.start(id, List.of(Web.class, application),
				Stream
					.concat(Stream.of("test.backplane=true", "spring.main.web-application-type=servlet"),
							Stream.of(properties))
					.toArray(String[]::new));
	}

	private static BlockingQueue<String> subscribe(ConfigurableApplicationContext instance) throws Exception {
		BlockingQueue<String> frames = new LinkedBlockingQueue<>();
		WebSocketSession socket = new StandardWebSocketClient().execute(new TextWebSocketHandler() {
			@Override
			protected void handleTextMessage(WebSocketSession session, TextMessage message) {
				frames.add(message.getPayload());
			}
		}, "ws://127.0.0.1:" + instance.getEnvironment().getProperty("local.server.port") + "/stomp").get();
		socket.sendMessage(new TextMessage("CONNECT\naccept-version:1.2\n\n\0"));
		assertThat(frames.poll(30, TimeUnit.SECONDS)).startsWith("CONNECTED");
		socket.sendMessage(new TextMessage("SUBSCRIBE\nid:1\ndestination:/topic/news\n\n\0"));
		SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
		headers.setDestination("/topic/news");
		Message<String> probe = MessageBuilder.createMessage("", headers.getMessageHeaders());
		SimpleBrokerMessageHandler broker = instance.getBean("simpleBrokerMessageHandler",
				SimpleBrokerMessageHandler.class);
		await().until(() -> !broker.getSubscriptionRegistry().findSubscriptions(probe).isEmpty());
		return frames;
	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration({ SmBackplaneAutoConfiguration.class, TomcatServletWebServerAutoConfiguration.class,
			DispatcherServletAutoConfiguration.class })
	static class Web {

	}

	@Configuration(proxyBeanMethods = false)
	@EnableWebSocketMessageBroker
	static class Chat implements WebSocketMessageBrokerConfigurer {

		@Override
		public void registerStompEndpoints(StompEndpointRegistry registry) {
			registry.addEndpoint("/stomp");
		}

		@Override
		public void configureMessageBroker(MessageBrokerRegistry registry) {
			registry.setPreservePublishOrder(true);
		}

		@Bean
		@Lazy(false)
		ApplicationListener<SessionDisconnectEvent> farewell(SimpMessagingTemplate template) {
			return (event) -> template.convertAndSend("/topic/news", "left with " + event.getCloseStatus().getCode());
		}

		/** Boot's WebSocket starter, which these tests lack, has the same filter. */
		@Bean
		static LazyInitializationExcludeFilter eagerEndpoints() {
			return (name, definition, type) -> name.equals("stompWebSocketHandlerMapping");
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class Relay extends Chat {

		@Override
		public void configureMessageBroker(MessageBrokerRegistry registry) {
			registry.enableStompBrokerRelay("/topic");
		}

	}

}
