package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.io.InputStream;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;

import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.routing.web.ShardKey;
import jakarta.servlet.ServletContext;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.websocket.DeploymentException;
import jakarta.websocket.OnMessage;
import jakarta.websocket.OnOpen;
import jakarta.websocket.Session;
import jakarta.websocket.server.ServerContainer;
import jakarta.websocket.server.ServerEndpointConfig;
import org.apache.coyote.http11.AbstractHttp11Protocol;
import org.apache.tomcat.websocket.server.WsContextListener;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.FutureCallback;
import org.eclipse.jetty.websocket.core.CloseStatus;
import org.eclipse.jetty.websocket.core.CoreSession;
import org.eclipse.jetty.websocket.core.Frame;
import org.eclipse.jetty.websocket.core.FrameHandler;
import org.eclipse.jetty.websocket.core.OpCode;
import org.eclipse.jetty.websocket.core.server.WebSocketMappings;

import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.servlet.autoconfigure.MultipartAutoConfiguration;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Scope;
import org.springframework.web.bind.annotation.CrossOrigin;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.filter.ForwardedHeaderFilter;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Requests of kinds that proxies are known to break, and sockets, added to a
 * {@link RoutedApplication}.
 */
@Configuration(proxyBeanMethods = false)
@ImportAutoConfiguration(MultipartAutoConfiguration.class)
@Import({ KindsApplication.Kinds.class, KindsApplication.Each.class, KindsApplication.JettyEcho.class })
class KindsApplication {

	static final String[] PROPERTIES = { "spring.servlet.multipart.enabled=true",
			"spring.main.sources=" + KindsApplication.class.getName(),
			"sm.routing.forward.routes.sockets.path=/socket/{id}", "sm.routing.forward.routes.sockets.key=path:id",
			"sm.routing.forward.routes.sockets.shard-id=true", "sm.routing.forward.routes.legacy.path=/legacy/{id}/x",
			"sm.routing.forward.routes.legacy.key=path:2", "sm.routing.forward.routes.legacy.shard-id=true",
			"sm.routing.forward.routes.plain.path=/plain/{id}", "sm.routing.forward.routes.plain.key=path:2",
			"sm.routing.forward.routes.plain.shard-id=true" };

	@Bean
	ServletRegistrationBean<HttpServlet> plain(OwnershipSettings settings) {
		return new ServletRegistrationBean<>(new HttpServlet() {

			private static final long serialVersionUID = 1;

			@Override
			protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
				response.getWriter().print(settings.participantId() + request.getPathInfo());
			}

		}, "/plain/*");
	}

	@Bean
	ForwardedHeaderFilter forwardedHeaders() {
		return new ForwardedHeaderFilter();
	}

	@Bean
	WebServerFactoryCustomizer<TomcatServletWebServerFactory> sockets() {
		return (factory) -> factory
			.addContextCustomizers((context) -> context.addApplicationListener(WsContextListener.class.getName()));
	}

	@Bean
	WebServerFactoryCustomizer<TomcatServletWebServerFactory> allowedTrailers() {
		return (factory) -> factory
			.addConnectorCustomizers((connector) -> ((AbstractHttp11Protocol<?>) connector.getProtocolHandler())
				.setAllowedTrailerHeaders("x-sum"));
	}

	@Bean
	ApplicationRunner echo(ServletContext context, OwnershipSettings settings) {
		return (arguments) -> {
			ServerContainer container = (ServerContainer) context.getAttribute(ServerContainer.class.getName());
			if (container == null) {
				return;
			}
			ServerEndpointConfig config = ServerEndpointConfig.Builder.create(Echo.class, "/socket/{id}").build();
			config.getUserProperties().put("self", settings.participantId());
			try {
				container.addEndpoint(config);
			}
			catch (DeploymentException ex) {
				throw new IllegalStateException(ex);
			}
		};
	}

	/** Says where it is, and what it is told. */
	public static class Echo {

		@OnOpen
		public void open(Session session) throws IOException {
			session.getBasicRemote().sendText("at " + session.getUserProperties().get("self"));
		}

		@OnMessage
		public String echo(String message) {
			return message;
		}

	}

	/**
	 * The same in Jetty, with the part that all its APIs for WebSockets use. Those would
	 * change which server and client Spring chooses in other tests.
	 */
	@RestController
	@ConditionalOnProperty("test.jetty")
	static class JettyEcho {

		private final WebSocketMappings mappings = new WebSocketMappings();

		private final String self;

		volatile SocketAddress client;

		JettyEcho(OwnershipSettings settings) {
			this.self = settings.participantId();
		}

		@GetMapping("/socket/{id}")
		void socket(HttpServletRequest request, HttpServletResponse response) throws Exception {
			ServletContextRequest jetty = ServletContextRequest.getServletContextRequest(request);
			FutureCallback sent = new FutureCallback();
			assertThat(this.mappings.upgrade((handshake, answer, callback) -> new Frames(), jetty,
					jetty.getServletContextResponse(), sent, null))
				.isTrue();
			sent.get();
		}

		private final class Frames implements FrameHandler {

			private CoreSession session;

			@Override
			public void onOpen(CoreSession session, Callback callback) {
				JettyEcho.this.client = session.getRemoteAddress();
				this.session = session;
				callback.succeeded();
				session.sendFrame(new Frame(OpCode.TEXT, "at " + JettyEcho.this.self), Callback.NOOP, false);
				session.demand();
			}

			@Override
			public void onFrame(Frame frame, Callback callback) {
				if (frame.isControlFrame()) {
					callback.succeeded();
					return;
				}
				this.session.sendFrame(new Frame(frame.getOpCode(), frame.isFin(), frame.getPayload()),
						Callback.from(callback, this.session::demand), false);
			}

			@Override
			public void onError(Throwable cause, Callback callback) {
				callback.succeeded();
			}

			@Override
			public void onClosed(CloseStatus status, Callback callback) {
				callback.succeeded();
			}

		}

	}

	/** Answers with what it sees. */
	@RestController
	static class Kinds {

		final SseEmitter endless = new SseEmitter(0L);

		final List<SseEmitter> emitters = new CopyOnWriteArrayList<>();

		final CountDownLatch ended = new CountDownLatch(1);

		private final String self;

		Kinds(OwnershipSettings settings) {
			this.self = settings.participantId();
		}

		@RequestMapping("/seen/{id}")
		Map<String, String> seen(@ShardKey(shardId = true) @PathVariable String id, HttpServletRequest request) {
			Map<String, String> seen = new TreeMap<>(Map.of("at", this.self, "url", request.getRequestURL().toString(),
					"query", String.valueOf(request.getQueryString()), "client", request.getRemoteAddr(), "secure",
					String.valueOf(request.isSecure())));
			request.getHeaderNames()
				.asIterator()
				.forEachRemaining((name) -> seen.put("header " + name.toLowerCase(), request.getHeader(name)));
			return seen;
		}

		@PostMapping("/copy/{id}")
		void copy(@ShardKey(shardId = true) @PathVariable String id, InputStream body, HttpServletResponse response)
				throws IOException {
			response.setContentType("application/octet-stream");
			body.transferTo(response.getOutputStream());
		}

		/** Answers as the query says. */
		@RequestMapping("/answer/{id}")
		void answer(@ShardKey(shardId = true) @PathVariable String id, @RequestParam(defaultValue = "200") int status,
				@RequestParam(defaultValue = "0") int size, @RequestParam(defaultValue = "") String how,
				HttpServletResponse response) throws IOException {
			if (how.equals("hints")) {
				response.sendError(103);
			}
			response.setStatus(status);
			response.setContentType("text/plain; charset=utf-8; a=\"b\"");
			response.addHeader("Set-Cookie", "a=1; Expires=Thu, 01 Jan 2099 00:00:00 GMT");
			response.addHeader("Set-Cookie", "b=2");
			response.addHeader("Vary", "Origin");
			response.addHeader("X-Name", "k\u00e4se");
			if (how.equals("many")) {
				IntStream.range(0, 200).forEach((number) -> response.addHeader("X-Many", "" + number));
				response.addHeader("X-Long", "x".repeat(20_000));
			}
			if (how.equals("flushed")) {
				response.flushBuffer();
			}
			else {
				response.setContentLength(size);
			}
			if (status != 304) {
				response.getOutputStream().write("x".repeat(size).getBytes(StandardCharsets.US_ASCII));
			}
		}

		@RequestMapping("/trailers/{id}")
		void trailers(@ShardKey(shardId = true) @PathVariable String id, HttpServletRequest request,
				HttpServletResponse response) throws IOException {
			byte[] body = request.getInputStream().readAllBytes();
			String sum = String.join(",", request.getTrailerFields().values());
			response.setTrailerFields(() -> Map.of("x-got", sum));
			response.getOutputStream().write(body);
		}

		@GetMapping("/endless/{id}")
		SseEmitter endless(@ShardKey(shardId = true) @PathVariable String id) throws IOException {
			this.endless.send("first");
			return this.endless;
		}

		@RequestMapping("/unchanged/{id}")
		void unchanged(@ShardKey(shardId = true) @PathVariable String id, HttpServletResponse response)
				throws IOException {
			response.setStatus(304);
			response.flushBuffer();
		}

		@GetMapping("/chunked/{id}")
		void chunked(@ShardKey(shardId = true) @PathVariable String id, HttpServletResponse response)
				throws IOException {
			response.addHeader("Transfer-Encoding", "chunked");
			response.getWriter().append(this.self).flush();
		}

		@CrossOrigin("http://shop.example")
		@GetMapping("/cors/{id}")
		String cors(@ShardKey(shardId = true) @PathVariable String id) {
			return this.self;
		}

		@GetMapping("/go/{id}")
		void go(@ShardKey(shardId = true) @PathVariable String id, HttpServletResponse response) throws IOException {
			response.sendRedirect("/seen/" + id);
		}

		@PostMapping("/form")
		String form(@ShardKey(shardId = true) @RequestParam String id, @RequestParam(defaultValue = "") String text) {
			return this.self + " " + id + " " + text;
		}

		@GetMapping("/number")
		String number(@ShardKey(shardId = true) @RequestParam(defaultValue = "3") int id) {
			return this.self + " " + id;
		}

		@GetMapping("/legacy/{id}/x")
		String legacy(@PathVariable String id) {
			return this.self;
		}

		@GetMapping("/events/{id}")
		SseEmitter events(@ShardKey(shardId = true) @PathVariable String id) throws IOException {
			SseEmitter emitter = new SseEmitter(0L);
			emitter.send(SseEmitter.event().comment("open"));
			emitter.onCompletion(this.ended::countDown);
			this.emitters.add(emitter);
			return emitter;
		}

		@GetMapping("/broken/{id}")
		void broken(@ShardKey(shardId = true) @PathVariable String id, HttpServletRequest request,
				HttpServletResponse response) throws IOException {
			if (request.getParameter("close") != null) {
				response.setHeader("Connection", "close");
			}
			response.getOutputStream().write(new byte[100_000]);
			response.flushBuffer();
			throw new IOException("broken on purpose");
		}

	}

	/** One object for each request. */
	@RestController
	@Scope("prototype")
	static class Each {

		static final CountDownLatch made = new CountDownLatch(100);

		Each() {
			made.countDown();
		}

		@GetMapping("/each/{id}")
		String each(@ShardKey(shardId = true) @PathVariable String id) {
			return "each";
		}

	}

}
