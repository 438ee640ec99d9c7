package dev.sm.internal.routing.forward;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.routing.SmClientRoutingAutoConfiguration;
import dev.sm.autoconfigure.routing.SmWebFluxAutoConfiguration;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.routing.web.ShardKey;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.LastHttpContent;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.netty.http.server.HttpServerRequest;
import reactor.netty.http.server.HttpServerResponse;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.http.codec.autoconfigure.CodecsAutoConfiguration;
import org.springframework.boot.jackson.autoconfigure.JacksonAutoConfiguration;
import org.springframework.boot.reactor.netty.autoconfigure.NettyReactiveWebServerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.HttpHandlerAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration;
import org.springframework.boot.webflux.autoconfigure.error.ErrorWebFluxAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferFactory;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.http.client.ReactorResourceFactory;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import org.springframework.web.bind.annotation.CrossOrigin;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.reactive.handler.SimpleUrlHandlerMapping;
import org.springframework.web.reactive.socket.WebSocketHandler;

/**
 * A {@link RoutedApplication} with Spring WebFlux on Reactor Netty.
 */
@Configuration(proxyBeanMethods = false)
@ImportAutoConfiguration({ SmAutoConfiguration.class, SmWebFluxAutoConfiguration.class,
		SmClientRoutingAutoConfiguration.class, NettyReactiveWebServerAutoConfiguration.class,
		HttpHandlerAutoConfiguration.class, WebFluxAutoConfiguration.class, ErrorWebFluxAutoConfiguration.class,
		CodecsAutoConfiguration.class, JacksonAutoConfiguration.class, SslAutoConfiguration.class })
@Import({ RoutedApplication.Handler.class, WebFluxApplication.Controller.class })
class WebFluxApplication {

	private static final DataBufferFactory buffers = DefaultDataBufferFactory.sharedInstance;

	static RoutedApplication start(String prefix, String id, String... properties) {
		String[] all = java.util.Arrays.copyOf(properties, properties.length + 1);
		all[properties.length] = "spring.main.web-application-type=reactive";
		return RoutedApplication.start(WebFluxApplication.class, prefix, id, all);
	}

	/** Watches nothing here. */
	@Bean
	BodyWatch bodyWatch() {
		return new BodyWatch();
	}

	/** Otherwise the first instance that stops ends the threads of the others. */
	@Bean
	ReactorResourceFactory ownThreads() {
		ReactorResourceFactory resources = new ReactorResourceFactory();
		resources.setUseGlobalResources(false);
		return resources;
	}

	/** Says where it is, and what it is told. */
	@Bean
	SimpleUrlHandlerMapping sockets(OwnershipSettings settings) {
		WebSocketHandler echo = (session) -> session.send(session.receive()
			.map((message) -> message.getPayloadAsText())
			.startWith("at " + settings.participantId())
			.map(session::textMessage));
		return new SimpleUrlHandlerMapping(Map.of("/socket/{id}", echo), -1);
	}

	private static DataBuffer buffer(String text) {
		return buffers.wrap(text.getBytes(StandardCharsets.UTF_8));
	}

	/** Answers as the controller with the Servlet API does. */
	@RestController
	static class Controller extends RoutedApplication.Common {

		final Sinks.Many<String> events = Sinks.many().multicast().directBestEffort();

		final List<String> uploads = new CopyOnWriteArrayList<>();

		final CountDownLatch ended = new CountDownLatch(1);

		Controller(OwnershipSettings settings) {
			super(settings);
		}

		@GetMapping("/path/{key}")
		Map<String, String> path(@ShardKey @PathVariable("key") String anyName, ServerHttpRequest request) {
			HttpHeaders headers = request.getHeaders();
			return Map.of("at", this.self, "key", anyName, "host", request.getURI().getHost(), "hop",
					headers.containsHeader("Sm-Hop") ? "null" : "yes", "authorization",
					String.valueOf(headers.getFirst("Authorization")), "gone",
					String.valueOf(headers.getFirst("X-Gone")));
		}

		@GetMapping("/shard/{id}")
		Mono<String> shard(@ShardKey(shardId = true) @PathVariable String id) {
			this.entered.countDown();
			return untilItMayLeave().thenReturn(this.self);
		}

		private Mono<Boolean> untilItMayLeave() {
			CountDownLatch mayLeave = this.mayLeave;
			return (mayLeave.getCount() == 0) ? Mono.just(true)
					: Mono.fromCallable(() -> mayLeave.await(20, TimeUnit.SECONDS))
						.subscribeOn(Schedulers.boundedElastic());
		}

		@PostMapping("/body/{id}")
		Mono<ResponseEntity<String>> body(@ShardKey(shardId = true) @PathVariable String id, ServerHttpRequest request)
				throws NoSuchAlgorithmException {
			MessageDigest digest = MessageDigest.getInstance("SHA-256");
			AtomicLong length = new AtomicLong();
			return untilItMayLeave().thenMany(request.getBody()).doOnNext((buffer) -> {
				length.addAndGet(buffer.readableByteCount());
				try (DataBuffer.ByteBufferIterator parts = buffer.readableByteBuffers()) {
					parts.forEachRemaining(digest::update);
				}
				DataBufferUtils.release(buffer);
			})
				.then(Mono.fromSupplier(() -> ResponseEntity.status(201)
					.header("X-At", this.self)
					.header("X-Many", "one", "two")
					.header("Location", "/body/" + id + "?done")
					.body(length + " " + HexFormat.of().formatHex(digest.digest()))));
		}

		@PostMapping("/upload/{id}")
		Mono<Void> upload(@ShardKey(shardId = true) @PathVariable String id, ServerHttpRequest request) {
			this.uploads.add("begun");
			return request.getBody()
				.doOnNext(DataBufferUtils::release)
				.then()
				.doOnSuccess((end) -> this.uploads.add("whole"))
				.doFinally((signal) -> this.uploads.add("ended"));
		}

		@GetMapping("/stream/{id}")
		Mono<Void> stream(@ShardKey(shardId = true) @PathVariable String id, ServerHttpResponse response) {
			response.getHeaders().setContentType(MediaType.TEXT_EVENT_STREAM);
			return response.writeAndFlushWith(Flux.interval(Duration.ofMillis(10))
				// without a buffer, the interval fails if a write is slower than a tick
				.onBackpressureBuffer()
				.map((event) -> Mono.just(buffer("data: " + event + "\n\n")))
				.doOnCancel(this.clientGone::countDown));
		}

		@GetMapping("/events/{id}")
		Flux<ServerSentEvent<String>> events(@ShardKey(shardId = true) @PathVariable String id) {
			return this.events.asFlux()
				.startWith("open")
				.map((event) -> ServerSentEvent.builder(event).build())
				.doFinally((signal) -> this.ended.countDown());
		}

		@GetMapping("/seen/{id}")
		Map<String, String> seen(@ShardKey(shardId = true) @PathVariable String id, ServerHttpRequest request) {
			Map<String, String> seen = new TreeMap<>(Map.of("at", this.self, "url", request.getURI().toString(),
					"client", request.getRemoteAddress().getHostString()));
			request.getHeaders().forEach((name, values) -> seen.put("header " + name.toLowerCase(), values.toString()));
			return seen;
		}

		@PostMapping("/copy/{id}")
		Mono<Void> copy(@ShardKey(shardId = true) @PathVariable String id, ServerHttpRequest request,
				ServerHttpResponse response) {
			response.getHeaders().setContentType(MediaType.APPLICATION_OCTET_STREAM);
			return response.writeWith(request.getBody());
		}

		/** Answers as the query says. */
		@RequestMapping("/answer/{id}")
		Mono<Void> answer(@ShardKey(shardId = true) @PathVariable String id,
				@RequestParam(defaultValue = "200") int status, @RequestParam(defaultValue = "0") int size,
				@RequestParam(defaultValue = "") String how, ServerHttpResponse response) {
			response.setRawStatusCode(status);
			HttpHeaders headers = response.getHeaders();
			headers.add("Date", "Thu, 01 Jan 2099 00:00:00 GMT");
			headers.add("Content-Type", "text/plain; charset=utf-8; a=\"b\"");
			headers.addAll("Set-Cookie", List.of("a=1; Expires=Thu, 01 Jan 2099 00:00:00 GMT", "b=2"));
			headers.add("X-Name", "k\u00e4se");
			if (how.equals("many")) {
				IntStream.range(0, 200).forEach((number) -> headers.add("X-Many", "" + number));
				headers.add("X-Long", "x".repeat(20_000));
			}
			if (!how.equals("flushed") && status != 204) {
				headers.setContentLength(size);
			}
			return response.writeWith(Flux.just(buffer("x".repeat(size))));
		}

		/** Writes "abcdef", whatever its status and length are. */
		@GetMapping("/misframed/{id}")
		Mono<Void> misframed(@ShardKey(shardId = true) @PathVariable String id, @RequestParam int status,
				@RequestParam long length, @RequestParam boolean whole, ServerHttpResponse response) {
			response.setRawStatusCode(status);
			if (length >= 0) {
				response.getHeaders().setContentLength(length);
			}
			return response.writeWith(whole ? Mono.just(buffer("abcdef")) : Flux.just(buffer("abcd"), buffer("ef")));
		}

		@RequestMapping("/trailers/{id}")
		Mono<Void> trailers(@ShardKey(shardId = true) @PathVariable String id, ServerHttpRequest request,
				ServerHttpResponse response) {
			AtomicReference<String> sum = new AtomicReference<>();
			ServerHttpRequestDecorator.<HttpServerRequest>getNativeRequest(request)
				.withConnection((connection) -> connection.addHandlerLast(new ChannelInboundHandlerAdapter() {

					@Override
					public void channelRead(ChannelHandlerContext context, Object message) {
						if (message instanceof LastHttpContent last) {
							sum.set(last.trailingHeaders().get("X-Sum"));
						}
						context.fireChannelRead(message);
					}

				}));
			ServerHttpResponseDecorator.<HttpServerResponse>getNativeResponse(response)
				.trailerHeaders((trailers) -> trailers.add("x-got", String.valueOf(sum.get())));
			return response.writeWith(request.getBody());
		}

		@CrossOrigin("http://shop.example")
		@GetMapping("/cors/{id}")
		String cors(@ShardKey(shardId = true) @PathVariable String id) {
			return this.self;
		}

		@GetMapping("/certificate/{id}")
		String certificate(@ShardKey(shardId = true) @PathVariable String id, ServerHttpRequest request) {
			X509Certificate[] chain = (request.getSslInfo() != null) ? request.getSslInfo().getPeerCertificates()
					: null;
			return this.self + " " + ((chain != null) ? chain[0].getSubjectX500Principal() : "none");
		}

		@GetMapping("/go/{id}")
		ResponseEntity<Void> go(@ShardKey(shardId = true) @PathVariable String id) {
			return ResponseEntity.status(HttpStatus.FOUND).header("Location", "/seen/" + id).build();
		}

		@GetMapping("/broken/{id}")
		Mono<Void> broken(@ShardKey(shardId = true) @PathVariable String id, ServerHttpResponse response) {
			return response.writeWith(Flux.just(buffers.wrap(new byte[100_000]))
				.concatWith(Flux.error(new IllegalStateException("broken on purpose"))));
		}

	}

}
