package dev.sm.docs.carts;

import jakarta.servlet.ServletContext;
import jakarta.websocket.DeploymentException;
import jakarta.websocket.OnMessage;
import jakarta.websocket.server.PathParam;
import jakarta.websocket.server.ServerContainer;
import jakarta.websocket.server.ServerEndpoint;

import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * WebSocket for conversations about a cart.
 */
@ServerEndpoint("/carts/{cart}/chat")
public class CartSocket {

	@OnMessage
	public String answer(@PathParam("cart") String cart, String message) {
		return cart + ": " + message;
	}

	/** Registration of the endpoint before the web server accepts connections. */
	@Configuration(proxyBeanMethods = false)
	static class Registration {

		@Bean
		SmartInitializingSingleton cartSocket(ServletContext context) {
			return () -> {
				try {
					((ServerContainer) context.getAttribute(ServerContainer.class.getName()))
						.addEndpoint(CartSocket.class);
				}
				catch (DeploymentException ex) {
					throw new IllegalStateException(ex);
				}
			};
		}

	}

}
