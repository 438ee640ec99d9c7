package dev.sm.autoconfigure.backplane;

import java.util.List;

import dev.sm.autoconfigure.properties.ConditionalOnSwitch;
import dev.sm.internal.backplane.Backplane;
import dev.sm.internal.backplane.stomp.StompBridge;
import dev.sm.internal.backplane.stomp.StompShutdown;
import dev.sm.internal.backplane.stomp.StompSockets;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.start.StartFailureException;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.messaging.simp.broker.AbstractBrokerMessageHandler;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.simp.user.UserDestinationMessageHandler;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.web.socket.config.annotation.DelegatingWebSocketMessageBrokerConfiguration;
import org.springframework.web.socket.config.annotation.WebSocketMessageBrokerConfigurer;

/** Connects the application's simple broker to the backplane. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass({ SimpleBrokerMessageHandler.class, WebSocketMessageBrokerConfigurer.class })
@ConditionalOnSwitch("sm.backplane.stomp.enabled")
class StompConfiguration {

	@Bean
	StompSockets smStompSockets(
			@Qualifier(SmBackplaneAutoConfiguration.SCHEDULER) BackgroundScheduler backgroundScheduler) {
		return new StompSockets(backgroundScheduler);
	}

	@Bean
	StompShutdown smStompShutdown(StompSockets sockets) {
		return new StompShutdown(sockets);
	}

	@Bean
	StompBridge smStompBridge(Backplane backplane, StompSockets sockets,
			ObjectProvider<DelegatingWebSocketMessageBrokerConfiguration> configuration,
			ObjectProvider<AbstractBrokerMessageHandler> brokers,
			ObjectProvider<UserDestinationMessageHandler> userDestinations,
			@Qualifier("messageBrokerTaskScheduler") ObjectProvider<TaskScheduler> scheduler) {
		if (configuration.stream().findAny().isEmpty()) {
			throw new StartFailureException(
					"'sm.backplane.stomp.enabled' is true, but the application has no @EnableWebSocketMessageBroker.",
					"Add that annotation to a configuration class, or remove 'sm.backplane.stomp.enabled'.");
		}
		List<AbstractBrokerMessageHandler> all = brokers.stream().toList();
		if (all.size() != 1 || !(all.get(0) instanceof SimpleBrokerMessageHandler broker)) {
			throw new StartFailureException(
					"'sm.backplane.stomp.enabled' is true, but the application has a broker relay, which already reaches all instances.",
					"Remove 'sm.backplane.stomp.enabled'.");
		}
		return new StompBridge(backplane, broker, userDestinations.getObject(), sockets, scheduler.getObject());
	}

}
