package dev.sm.internal.routing.reactive;

import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

import dev.sm.internal.routing.ServedShards;
import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.Forwarder;
import dev.sm.internal.routing.forward.ForwardingDecision;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.ForwardingInfo;
import dev.sm.internal.routing.forward.KeyRoute;
import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.internal.routing.forward.TargetResolver;
import dev.sm.internal.routing.forward.UnverifiableException;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

import org.springframework.core.io.buffer.NettyDataBufferFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.server.RequestPath;
import org.springframework.http.server.reactive.HttpHandler;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;

/**
 * Handler that forwards requests to the owner of their shard, before all filters. The
 * owner receives the request unchanged, and is responsible for authentication, validation
 * and processing. Thread-safe.
 */
public final class ForwardingHandler implements HttpHandler {

	private static final Duration STREAM_CHECK_INTERVAL = Duration.ofMillis(250);

	private final HttpHandler next;

	private final Supplier<ReactiveKeyFinder> keys;

	private final Supplier<Forwarder> forwarder;

	private final ForwardingHeaderReader reader;

	private final @Nullable HeaderLimit limit;

	private final OpenStreams streams;

	private final BiConsumer<ServerHttpRequest, ServerHttpResponse> beforeForward;

	/**
	 * Creates the handler.
	 * @param keys supplies the finder of keys, created for the first request
	 * @param forwarder supplies the forwarder, created for the first request with a key
	 * @param streams ends streams when their shard leaves
	 * @param beforeForward may add headers to the response of a forwarded request
	 */
	public ForwardingHandler(HttpHandler next, Supplier<ReactiveKeyFinder> keys, Supplier<Forwarder> forwarder,
			ForwardingHeaderReader reader, @Nullable HeaderLimit limit, OpenStreams streams,
			BiConsumer<ServerHttpRequest, ServerHttpResponse> beforeForward) {
		this.next = next;
		this.keys = keys;
		this.forwarder = forwarder;
		this.reader = reader;
		this.limit = limit;
		this.streams = streams;
		this.beforeForward = beforeForward;
	}

	@Override
	public Mono<Void> handle(ServerHttpRequest request, ServerHttpResponse response) {
		Mono<Void> handled = verifyAndRoute(request, response);
		return isNetty(response) ? NettyRequests.thenRead(handled, request) : handled;
	}

	private Mono<Void> verifyAndRoute(ServerHttpRequest request, ServerHttpResponse response) {
		String signature = request.getHeaders().getFirst(ForwardingInfo.HEADER);
		if (signature == null) {
			int status = (this.limit != null && isNetty(response)) ? this.limit.refusal(request) : 0;
			return (status != 0) ? refuse(request, response, status, "the URI or the headers are too long")
					: new Call(request, response, null).route();
		}
		if (!isNetty(response)) {
			return refuse(request, response, UnverifiableException.STATUS,
					"with Spring WebFlux, only Reactor Netty accepts forwarded requests");
		}
		try {
			ForwardingInfo forwarding = this.reader.read(signature, request.getMethod().name(),
					NettyRequests.uri(request));
			ResponseFraming.enforce(request);
			ReactiveOriginalClientRequest original = new ReactiveOriginalClientRequest(request, forwarding.client());
			return new Call(original, response, new Arrival(forwarding, original::accept)).route();
		}
		catch (UnverifiableException ex) {
			ex.headers().forEach(response.getHeaders()::set);
			return refuse(request, response, UnverifiableException.STATUS, ex.reason());
		}
		catch (GeneralSecurityException ex) {
			return Mono.error(ex);
		}
	}

	/**
	 * Returns a handler for a port that serves no keys. It refuses forwarded requests,
	 * because the instance that sends one would pass for its client.
	 */
	public static HttpHandler forClientsOnly(HttpHandler next, Supplier<Forwarder> forwarder) {
		return (request, response) -> {
			if (!request.getHeaders().containsHeader(ForwardingInfo.HEADER)) {
				return next.handle(request, response);
			}
			forwarder.get().countRefusal(request.getMethod().name(), UnverifiableException.STATUS);
			return ReactiveProxiedRequest.refuse(response, UnverifiableException.STATUS, "the port for management "
					+ "accepts no forwarded requests; 'sm.participant.address' must name the application's port");
		};
	}

	/** Tests have no server, and applications without keys may have any. */
	private static boolean isNetty(ServerHttpResponse response) {
		return response.bufferFactory() instanceof NettyDataBufferFactory;
	}

	private Mono<Void> refuse(ServerHttpRequest request, ServerHttpResponse response, int status, String reason) {
		this.forwarder.get().countRefusal(request.getMethod().name(), status);
		return ReactiveProxiedRequest.refuse(response, status, reason);
	}

	/** Request on its way through this instance. */
	private final class Call {

		private final ServerHttpRequest request;

		private final ServerHttpResponse response;

		private final @Nullable Arrival arrival;

		private final RequestPath originalPath;

		private volatile boolean forwarded;

		private Call(ServerHttpRequest request, ServerHttpResponse response, @Nullable Arrival arrival) {
			this.request = request;
			this.response = response;
			this.arrival = arrival;
			this.originalPath = request.getPath();
		}

		private Mono<Void> route() {
			return ForwardingHandler.this.keys.get()
				.find(this.request, this.response, this.originalPath)
				// the key is unclear, or an expression has refused it; that happens again
				// before a handler runs
				.onErrorComplete()
				.singleOptional()
				.flatMap(this::route);
		}

		private Mono<Void> route(Optional<KeyRoute.Found> found) {
			if (found.isEmpty()) {
				return serve(null, null, Mono::empty);
			}
			Forwarder forwarder = ForwardingHandler.this.forwarder.get();
			TargetResolver.Target target = forwarder.targets().target(found.get());
			return carryOut(target, forwarder.decide(this.request.getMethod().name(), target, this.arrival,
					this.request.getHeaders()::getFirst));
		}

		private Mono<Void> carryOut(TargetResolver.Target target, ForwardingDecision decision) {
			decision.headers().forEach(this.response.getHeaders()::set);
			ServedShards.RequestPermit permit = decision.permit();
			return switch (decision.action()) {
				case SERVE ->
					(permit != null) ? serve(target, permit) : serve(target, null, () -> forwardAfterLoss(target));
				case FORWARD -> forward(target);
				case REFUSE -> ReactiveProxiedRequest.refuse(this.response, decision.status(), decision.reason());
			};
		}

		private Mono<Void> serve(TargetResolver.Target target, ServedShards.RequestPermit permit) {
			Sinks.Empty<Void> left = Sinks.empty();
			Runnable leave = () -> {
				left.tryEmitEmpty();
				if (isNetty(this.response)) {
					NettySockets.leave(this.request);
				}
			};
			ForwardingHandler.this.streams.add(permit.shard(), leave);
			// the response may become an event stream later, and has no callback for that
			Flux<Long> ended = left.asMono()
				.thenMany(Flux.interval(Duration.ZERO, STREAM_CHECK_INTERVAL))
				.filter((tick) -> !this.forwarded
						&& String.valueOf(this.response.getHeaders().getFirst(HttpHeaders.CONTENT_TYPE))
							.startsWith(MediaType.TEXT_EVENT_STREAM_VALUE));
			return serve(target, permit.shard(), () -> {
				permit.close();
				return forwardAfterLoss(target);
			}).takeUntilOther(ended.next()).doFinally((signal) -> {
				Runnable remove = () -> ForwardingHandler.this.streams.remove(permit.shard(), leave);
				// a WebSocket lasts longer than its request
				if (!isNetty(this.response) || !NettySockets.whenClosed(this.request, remove)) {
					remove.run();
				}
				else if (!ForwardingHandler.this.forwarder.get().isServedHere(target)) {
					leave.run();
				}
				permit.close();
			});
		}

		private Mono<Void> serve(TargetResolver.@Nullable Target target, @Nullable Shard shard,
				Supplier<Mono<Void>> forwardAfterLoss) {
			if (this.arrival != null) {
				this.arrival.accept();
			}
			ServerHttpRequest complete = (target != null
					&& target.route().addsIdempotencyKey(this.request.getHeaders()::getFirst))
							? this.request.mutate()
								.header(target.route().idempotencyKey(), UUID.randomUUID().toString())
								.build()
							: this.request;
			return Mono.defer(() -> ForwardingHandler.this.next.handle(complete, this.response))
				.contextWrite((context) -> context.put(LocalRequest.class,
						new LocalRequest(this.originalPath, target, shard, forwardAfterLoss)));
		}

		private Mono<Void> forward(TargetResolver.Target target) {
			this.forwarded = true;
			Forwarder forwarder = ForwardingHandler.this.forwarder.get();
			ForwardingHandler.this.beforeForward.accept(this.request, this.response);
			ReactiveProxiedRequest proxied = new ReactiveProxiedRequest(this.request, this.response);
			byte[] body = ReactiveProxiedRequest.hasBody(this.request) ? null : new byte[0];
			forwarder.forward(proxied, target, body);
			return proxied.result();
		}

		private Mono<Void> forwardAfterLoss(TargetResolver.Target target) {
			return carryOut(target,
					ForwardingHandler.this.forwarder.get()
						.decideAfterLoss(this.request.getMethod().name(), target, this.arrival,
								ReactiveProxiedRequest.hasBody(this.request)));
		}

	}

}
