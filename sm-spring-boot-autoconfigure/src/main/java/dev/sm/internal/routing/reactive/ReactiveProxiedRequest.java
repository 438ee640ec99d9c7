package dev.sm.internal.routing.reactive;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.Pattern;

import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardedHeaders;
import dev.sm.internal.routing.forward.ProxiedRequest;
import dev.sm.internal.routing.forward.ShardHeaders;
import dev.sm.internal.routing.forward.SocketRelay;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.socket.DuplexChannel;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.netty.http.server.HttpServerResponse;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.ServerHttpResponseDecorator;
import org.springframework.http.server.reactive.SslInfo;

/**
 * Request in Reactor Netty that this instance forwards. Thread-safe.
 */
final class ReactiveProxiedRequest implements ProxiedRequest, ProxiedRequest.Sink {

	/** The start of a response that is held, so that its request can be repeated. */
	private static final int MAX_HELD_BYTES = 8192;

	private static final Pattern PORT = Pattern.compile(":\\d*$");

	private final ServerHttpRequest request;

	private final ServerHttpResponse response;

	private final Channel channel;

	private final @Nullable FluxBody body;

	/** The response to write, once it is certain. */
	private final Sinks.One<Mono<Void>> result = Sinks.one();

	private final AtomicBoolean committed = new AtomicBoolean();

	private volatile Sinks.Many<byte[]> chunks = Sinks.many().unicast().onBackpressureBuffer();

	private int held;

	private volatile List<? extends Header> trailers = List.of();

	private volatile @Nullable HttpResponse ownerResponse;

	private volatile @Nullable Watcher watcher;

	private volatile boolean clientLeft;

	ReactiveProxiedRequest(ServerHttpRequest request, ServerHttpResponse response) {
		this.request = request;
		this.response = response;
		this.channel = NettyRequests.channel(request);
		this.body = hasBody(request) ? new FluxBody(request) : null;
	}

	/** Whether a request has a body that the client is still sending. */
	static boolean hasBody(ServerHttpRequest request) {
		HttpHeaders headers = request.getHeaders();
		return headers.getContentLength() > 0 || headers.containsHeader(HttpHeaders.TRANSFER_ENCODING);
	}

	/** Returns the response, which ends when the client has received it. */
	Mono<Void> result() {
		// another thread would end this request while the event loop starts the next
		Scheduler loop = Schedulers.fromExecutor(this.channel.eventLoop());
		return this.result.asMono().publishOn(loop).flatMap(Function.identity()).doOnCancel(() -> {
			this.clientLeft = true;
			refused(new IOException("the client has gone"));
		});
	}

	private void refused(Throwable cause) {
		Watcher watcher = this.watcher;
		if (watcher != null) {
			watcher.refused(cause);
		}
	}

	@Override
	public String method() {
		return this.request.getMethod().name();
	}

	@Override
	public String uri() {
		return NettyRequests.uri(this.request);
	}

	@Override
	public void headers(BiConsumer<String, String> action) {
		// forEach() would repeat all values for each spelling of a name
		this.request.getHeaders()
			.headerSet()
			.forEach((header) -> header.getValue().forEach((value) -> action.accept(header.getKey(), value)));
	}

	@Override
	public long length() {
		return this.request.getHeaders().getContentLength();
	}

	@Override
	public ClientView client() {
		URI uri = this.request.getURI();
		// the URI has no host if that is no valid domain name, such as 'my_host'
		String server = PORT.matcher(Objects.requireNonNullElse(uri.getRawAuthority(), "")).replaceFirst("");
		int port = NettyRequests.of(this.request).hostPort();
		InetSocketAddress client = Objects.requireNonNullElseGet(this.request.getRemoteAddress(),
				() -> new InetSocketAddress(0));
		String address = (client.getAddress() != null) ? client.getAddress().getHostAddress() : client.getHostString();
		SslInfo tls = this.request.getSslInfo();
		HttpHeaders headers = this.request.getHeaders();
		return new ClientView(uri.getScheme(), server, port, address, client.getHostString(), client.getPort(),
				ClientView.encoded((tls != null) ? tls.getPeerCertificates() : null),
				ForwardedHeaders.added(headers::containsHeader), String.join(", ", headers.getConnection()));
	}

	@Override
	public boolean hasClientLeft() {
		return this.clientLeft;
	}

	@Override
	public Source body() {
		return Objects.requireNonNull(this.body, "the request must have a body");
	}

	@Override
	public @Nullable Sink startResponse(HttpResponse ownerResponse, boolean body, Watcher watcher) throws IOException {
		this.ownerResponse = ownerResponse;
		this.watcher = watcher;
		if (this.clientLeft) {
			throw new IOException("the client has gone");
		}
		if (body && !ownerResponse.containsHeader(HttpHeaders.CONTENT_LENGTH)) {
			// the start of a stream may be all for some time
			commit(this::stream);
		}
		return body ? this : null;
	}

	private void commit(Function<HttpServerResponse, Mono<Void>> body) {
		HttpResponse ownerResponse = this.ownerResponse;
		if (ownerResponse != null && this.committed.compareAndSet(false, true)) {
			this.result.tryEmitValue(Mono.defer(() -> {
				HttpHeaders headers = new HttpHeaders();
				long length = ForwardedHeaders.copyResponse(ownerResponse, headers::add);
				if (length >= 0) {
					headers.setContentLength(length);
				}
				HttpServerResponse response = ServerHttpResponseDecorator.getNativeResponse(this.response);
				headers.forEach(response.responseHeaders()::set);
				// the owner has decided about compression
				return body.apply(response.status(ownerResponse.getCode())
					.compression(false)
					.trailerHeaders((trailers) -> this.trailers
						.forEach((trailer) -> trailers.add(trailer.getName(), trailer.getValue()))));
			}).doOnError(this::refused));
		}
	}

	/** Sends the headers at once, and asks the owner for more only after each write. */
	private Mono<Void> stream(HttpServerResponse response) {
		Watcher watcher = Objects.requireNonNull(this.watcher);
		return response.sendHeaders()
			.then()
			.thenMany(this.chunks.asFlux())
			.concatMap((chunk) -> response.send(Flux.just(Unpooled.wrappedBuffer(chunk)))
				.then()
				.doOnSuccess((done) -> watcher.written(chunk.length)))
			.then(Mono.fromRunnable(watcher::ended));
	}

	/** Sends a short response with one write. */
	private Mono<Void> whole(HttpServerResponse response) {
		return this.chunks.asFlux()
			.collectList()
			.map((chunks) -> Unpooled.wrappedBuffer(chunks.toArray(byte[][]::new)))
			.flatMap((body) -> response.send(Mono.just(body)).then())
			.then(Mono.fromRunnable(Objects.requireNonNull(this.watcher)::ended));
	}

	@Override
	public synchronized void add(byte[] chunk) {
		this.chunks.tryEmitNext(chunk);
		this.held += chunk.length;
		if (this.held >= MAX_HELD_BYTES) {
			commit(this::stream);
		}
	}

	@Override
	public synchronized void end(List<? extends Header> trailers) {
		this.trailers = trailers;
		this.chunks.tryEmitComplete();
		commit(this::whole);
	}

	@Override
	public Object connection() {
		return this.channel instanceof DuplexChannel ? this.channel : this.channel.parent();
	}

	@Override
	public void upgrade(SocketRelay relay) {
		this.committed.set(true);
		// not deferred: if the client leaves now, nobody would close the relay
		this.channel.eventLoop()
			.execute(() -> this.result.tryEmitValue(NettySockets.join(relay, this.channel.pipeline())));
	}

	@Override
	public boolean isCommitted() {
		return this.committed.get() || this.clientLeft;
	}

	@Override
	public boolean isEventStream() {
		HttpResponse ownerResponse = this.ownerResponse;
		return ownerResponse != null && ownerResponse.containsHeader(HttpHeaders.CONTENT_TYPE)
				&& String.valueOf(ownerResponse.getFirstHeader(HttpHeaders.CONTENT_TYPE).getValue())
					.startsWith(MediaType.TEXT_EVENT_STREAM_VALUE);
	}

	@Override
	public synchronized void reset() {
		this.ownerResponse = null;
		this.chunks = Sinks.many().unicast().onBackpressureBuffer();
		this.held = 0;
	}

	@Override
	public void refuse(int status, String reason) {
		if (this.committed.compareAndSet(false, true)) {
			this.result.tryEmitValue(refuse(this.response, status, reason));
		}
	}

	/** Rejects a request with a status and the reason. */
	static Mono<Void> refuse(ServerHttpResponse response, int status, String reason) {
		return Mono.defer(() -> {
			response.setStatusCode(HttpStatusCode.valueOf(status));
			HttpHeaders headers = response.getHeaders();
			if (status == 503) {
				headers.set(HttpHeaders.RETRY_AFTER, "1");
			}
			headers.setContentType(MediaType.APPLICATION_JSON);
			byte[] body = ShardHeaders.error(reason);
			headers.setContentLength(body.length);
			return response.writeWith(Mono.just(response.bufferFactory().wrap(body)));
		});
	}

	/** Ends a response without a body, and a stream at the place that it has reached. */
	@Override
	public synchronized void complete() {
		commit(HttpServerResponse::send);
		this.chunks.tryEmitComplete();
	}

	@Override
	public synchronized void breakOff(Exception cause) {
		this.chunks.tryEmitError(cause);
	}

}
