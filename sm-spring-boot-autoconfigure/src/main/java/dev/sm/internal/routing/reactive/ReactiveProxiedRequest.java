package dev.sm.internal.routing.reactive;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardedHeaders;
import dev.sm.internal.routing.forward.ProxiedRequest;
import dev.sm.internal.routing.forward.ShardHeaders;
import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.http.server.reactive.SslInfo;

/**
 * Request in a reactive web server that this instance forwards. Thread-safe.
 */
final class ReactiveProxiedRequest implements ProxiedRequest, ProxiedRequest.Sink {

	/** The start of a response that is held, so that its request can be repeated. */
	private static final int MAX_HELD_BYTES = 8192;

	private final ServerHttpRequest request;

	private final ServerHttpResponse response;

	/** The response to write, once it is certain. */
	private final Sinks.One<Mono<Void>> result = Sinks.one();

	private final AtomicBoolean committed = new AtomicBoolean();

	private volatile Sinks.Many<byte[]> chunks = Sinks.many().unicast().onBackpressureBuffer();

	private int held;

	private volatile @Nullable HttpResponse ownerResponse;

	private volatile @Nullable Watcher watcher;

	private volatile boolean clientLeft;

	ReactiveProxiedRequest(ServerHttpRequest request, ServerHttpResponse response) {
		this.request = request;
		this.response = response;
	}

	/** Returns the path and the query as the client sent them. */
	static String uri(ServerHttpRequest request) {
		URI uri = request.getURI();
		return uri.getRawPath() + ((uri.getRawQuery() != null) ? "?" + uri.getRawQuery() : "");
	}

	/** Whether a request has a body that the client is still sending. */
	static boolean hasBody(ServerHttpRequest request) {
		HttpHeaders headers = request.getHeaders();
		return headers.getContentLength() > 0 || headers.containsHeader(HttpHeaders.TRANSFER_ENCODING);
	}

	/** Returns the response, which ends when the client has received it. */
	Mono<Void> result() {
		return this.result.asMono().flatMap(Function.identity()).doOnCancel(() -> {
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
		return uri(this.request);
	}

	@Override
	public void headers(BiConsumer<String, String> action) {
		this.request.getHeaders().forEach((name, values) -> values.forEach((value) -> action.accept(name, value)));
	}

	@Override
	public long length() {
		return this.request.getHeaders().getContentLength();
	}

	@Override
	public ClientView client() {
		URI uri = this.request.getURI();
		int port = (uri.getPort() >= 0) ? uri.getPort() : "https".equals(uri.getScheme()) ? 443 : 80;
		InetSocketAddress client = Objects.requireNonNullElseGet(this.request.getRemoteAddress(),
				() -> new InetSocketAddress(0));
		String address = (client.getAddress() != null) ? client.getAddress().getHostAddress() : client.getHostString();
		SslInfo tls = this.request.getSslInfo();
		HttpHeaders headers = this.request.getHeaders();
		return new ClientView(uri.getScheme(), uri.getHost(), port, address, client.getHostString(), client.getPort(),
				ClientView.encoded((tls != null) ? tls.getPeerCertificates() : null),
				ForwardedHeaders.added(headers::containsHeader), String.join(", ", headers.getConnection()));
	}

	@Override
	public boolean hasClientLeft() {
		return this.clientLeft;
	}

	@Override
	public Source body() {
		return new FluxBody(this.request.getBody());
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

	private void commit(Supplier<Mono<Void>> how) {
		HttpResponse ownerResponse = this.ownerResponse;
		if (ownerResponse != null && this.committed.compareAndSet(false, true)) {
			this.result.tryEmitValue(Mono.defer(() -> {
				this.response.setStatusCode(HttpStatusCode.valueOf(ownerResponse.getCode()));
				HttpHeaders headers = new HttpHeaders();
				long length = ForwardedHeaders.copyResponse(ownerResponse, headers::add);
				if (length >= 0) {
					headers.setContentLength(length);
				}
				headers.forEach(this.response.getHeaders()::put);
				return how.get();
			}));
		}
	}

	private Mono<Void> stream() {
		// the first, empty group sends the headers
		return watched(this.response.writeAndFlushWith(buffers().map(Mono::just).startWith(Mono.<DataBuffer>empty())));
	}

	private Mono<Void> write() {
		return watched(this.response.writeWith(buffers()));
	}

	private Flux<DataBuffer> buffers() {
		return this.chunks.asFlux().map((chunk) -> {
			Watcher watcher = this.watcher;
			if (watcher != null) {
				watcher.written(chunk.length);
			}
			return this.response.bufferFactory().wrap(chunk);
		});
	}

	private Mono<Void> watched(Mono<Void> written) {
		return written.doOnError(this::refused).doOnSuccess((end) -> {
			Watcher watcher = this.watcher;
			if (watcher != null) {
				watcher.ended();
			}
		});
	}

	@Override
	public synchronized void add(byte[] chunk) {
		this.chunks.tryEmitNext(chunk);
		this.held += chunk.length;
		if (this.held >= MAX_HELD_BYTES) {
			commit(this::write);
		}
	}

	@Override
	public synchronized void end() {
		commit(this::write);
		this.chunks.tryEmitComplete();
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
		commit(this.response::setComplete);
		this.chunks.tryEmitComplete();
	}

	@Override
	public synchronized void breakOff(Exception cause) {
		this.chunks.tryEmitError(cause);
	}

}
