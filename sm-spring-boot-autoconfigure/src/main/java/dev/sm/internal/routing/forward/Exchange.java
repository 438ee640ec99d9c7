package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.routing.ShardOwner;
import org.apache.hc.core5.concurrent.FutureCallback;
import org.apache.hc.core5.http.EntityDetails;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.nio.AsyncClientEndpoint;
import org.apache.hc.core5.http.nio.AsyncClientExchangeHandler;
import org.apache.hc.core5.http.nio.CapacityChannel;
import org.apache.hc.core5.http.nio.DataStreamChannel;
import org.apache.hc.core5.http.nio.RequestChannel;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.jspecify.annotations.Nullable;

/**
 * Attempt to forward a request to an owner. Thread-safe.
 */
final class Exchange
		implements AsyncClientExchangeHandler, FutureCallback<AsyncClientEndpoint>, ProxiedRequest.Watcher {

	/**
	 * A longer body without a length is the last on its connection. If much of it stays
	 * unread, Tomcat closes the connection without a word. So is one with trailers, which
	 * Netty may refuse with a second response.
	 */
	private static final int MAX_SHARED_UPLOAD = 65536;

	private final ForwardedRequest forwarded;

	private final ShardOwner owner;

	private final String token;

	private final HttpRequest request;

	private final @Nullable EntityDetails entity;

	private final AtomicBoolean over = new AtomicBoolean();

	private final AtomicInteger room = new AtomicInteger();

	/** Incomplete while the head of the owner's response is passed on. */
	private volatile CompletableFuture<?> head = CompletableFuture.completedFuture(true);

	private volatile @Nullable Future<?> connecting;

	private volatile @Nullable AsyncClientEndpoint endpoint;

	private volatile @Nullable CapacityChannel capacity;

	private volatile @Nullable RequestBody requestBody;

	private volatile ProxiedRequest.@Nullable Sink responseBody;

	private volatile boolean sent;

	private volatile boolean declined;

	private volatile @Nullable String unverified;

	private volatile boolean responseStarted;

	/**
	 * Creates an attempt.
	 * @param token the token in its forwarding header
	 * @param entity its body, which is sent once the owner has accepted the request, or
	 * {@code null}
	 */
	Exchange(ForwardedRequest forwarded, ShardOwner owner, long token, HttpRequest request,
			@Nullable EntityDetails entity) {
		this.forwarded = forwarded;
		this.owner = owner;
		this.token = Long.toString(token);
		this.request = request;
		this.entity = entity;
	}

	void connecting(Future<?> connecting) {
		this.connecting = connecting;
	}

	ShardOwner owner() {
		return this.owner;
	}

	/** Whether the owner may have received the request. */
	boolean isSent() {
		return this.sent;
	}

	/** Whether the receiver has said "not here", or could not verify the request. */
	boolean isDeclined() {
		return this.declined;
	}

	/** Returns why the receiver could not verify the request, if so. */
	@Nullable String unverified() {
		return this.unverified;
	}

	boolean isOver() {
		return this.over.get();
	}

	ProxiedRequest proxied() {
		return this.forwarded.proxied();
	}

	boolean hasClientLeft() {
		return this.forwarded.proxied().hasClientLeft();
	}

	boolean isResponseStarted() {
		return this.responseStarted;
	}

	/** Whether the response is an endless stream of events. */
	boolean isEventStream() {
		return this.responseStarted && this.forwarded.proxied().isEventStream();
	}

	/** Returns the number of bytes of the body that were sent. */
	long sent() {
		RequestBody body = this.requestBody;
		return (body != null) ? body.sent() : 0;
	}

	/** Whether the owner has all of the body that the client has sent so far. */
	boolean awaitsClient() {
		RequestBody body = this.requestBody;
		return body != null && body.awaitsClient();
	}

	/** Whether it has a streamed body that is not complete. */
	boolean isUploading() {
		RequestBody body = this.requestBody;
		return !this.over.get() && this.forwarded.body() == null && (body == null || !body.isOver());
	}

	/** Aborts the attempt. */
	void abort(Exception cause) {
		if (finish(false)) {
			// a refusal must not get the owner's status; a lock would deadlock with
			// Tomcat's
			this.head.thenRun(() -> this.forwarded.failed(this, cause));
		}
	}

	/** Ends the attempt without a notification, if it has not ended. */
	void stop() {
		finish(false);
	}

	private boolean finish(boolean reuse) {
		if (!this.over.compareAndSet(false, true)) {
			return false;
		}
		RequestBody sent = this.requestBody;
		// the owner would take the next request for the rest of a body that is too short
		boolean clean = this.entity == null || (sent != null && sent.isOver()
				&& ((this.entity.getContentLength() < 0) ? (sent.sent() <= MAX_SHARED_UPLOAD && !sent.hasTrailers())
						: sent.sent() >= this.entity.getContentLength()));
		if (sent != null) {
			sent.stop();
		}
		Future<?> connecting = this.connecting;
		AsyncClientEndpoint endpoint = this.endpoint;
		if (endpoint == null) {
			if (connecting != null) {
				connecting.cancel(true);
			}
		}
		else if (reuse && clean) {
			endpoint.releaseAndReuse();
		}
		else {
			endpoint.releaseAndDiscard();
		}
		return true;
	}

	@Override
	public void completed(AsyncClientEndpoint connected) {
		this.endpoint = connected;
		if (this.over.get()) {
			connected.releaseAndDiscard();
			return;
		}
		try {
			connected.execute(this, null, HttpCoreContext.create());
		}
		catch (IllegalStateException ex) {
			// the connection was closed in between
			abort(ex);
		}
	}

	@Override
	public void failed(Exception cause) {
		abort(cause);
	}

	@Override
	public void cancelled() {
		abort(new IOException("the request to the owner was cancelled"));
	}

	@Override
	public void cancel() {
		abort(new IOException("the connection was closed"));
	}

	@Override
	public void produceRequest(RequestChannel channel, HttpContext context) throws HttpException, IOException {
		// in this order, an abort either sees the flag or prevents the request
		this.sent = true;
		check();
		channel.sendRequest(this.request, this.entity, context);
	}

	@Override
	public int available() {
		return 0;
	}

	@Override
	public void produce(DataStreamChannel channel) throws IOException {
		check();
		RequestBody body = this.requestBody;
		if (body != null) {
			body.resume();
			return;
		}
		body = this.forwarded.body(channel, this::abort);
		this.requestBody = body;
		body.start();
	}

	@Override
	public void consumeInformation(HttpResponse response, HttpContext context) {
		// interim responses, such as early hints, are not forwarded
	}

	@Override
	public void consumeResponse(HttpResponse response, @Nullable EntityDetails body, HttpContext context)
			throws HttpException, IOException {
		CompletableFuture<Boolean> passed = new CompletableFuture<>();
		this.head = passed;
		try {
			check();
			passHead(response, body);
		}
		finally {
			passed.complete(true);
		}
		if (body == null) {
			streamEnd(null);
		}
	}

	private void passHead(HttpResponse response, @Nullable EntityDetails body) throws HttpException, IOException {
		TlsMistakes.check(response);
		Header notHere = response.getFirstHeader(ForwardingInfo.NOT_HERE);
		Header refusal = response.getFirstHeader(UnverifiableException.HEADER);
		this.unverified = (refusal != null) ? UnverifiableException.reasonIn(refusal.getValue(),
				this.request.getLastHeader(ForwardingInfo.HEADER).getValue()) : null;
		this.declined = this.unverified != null || (notHere != null && this.token.equals(notHere.getValue()));
		if (!this.declined) {
			this.responseBody = this.forwarded.startResponse(this, response, body);
			this.responseStarted = true;
		}
	}

	/** Called when the owner has accepted a WebSocket. The relay has the connection. */
	void upgraded(SocketRelay relay) {
		if (this.over.compareAndSet(false, true)) {
			this.forwarded.upgraded(this, relay);
		}
		else {
			relay.close();
		}
	}

	@Override
	public void updateCapacity(CapacityChannel channel) throws IOException {
		this.capacity = channel;
		written(0);
	}

	@Override
	public void consume(ByteBuffer source) throws IOException {
		check();
		byte[] chunk = new byte[source.remaining()];
		source.get(chunk);
		ProxiedRequest.Sink body = this.responseBody;
		if (body != null) {
			body.add(chunk);
		}
	}

	@Override
	public void streamEnd(@Nullable List<? extends Header> trailers) {
		ProxiedRequest.Sink body = this.responseBody;
		if (!finish(true)) {
			return;
		}
		if (this.declined) {
			this.forwarded.failed(this, new IOException("not here"));
		}
		else if (body != null) {
			body.end((trailers != null) ? trailers : List.of());
		}
		else {
			this.forwarded.ended(this);
		}
	}

	/** An exception closes the connection. */
	private void check() throws IOException {
		if (this.over.get()) {
			throw new IOException("the request has ended");
		}
	}

	@Override
	public void written(int bytes) {
		int room = this.room.addAndGet(bytes);
		CapacityChannel channel = this.capacity;
		if (channel != null && room > 0 && this.room.compareAndSet(room, 0)) {
			try {
				channel.update(room);
			}
			catch (IOException ex) {
				abort(ex);
			}
		}
	}

	@Override
	public void refused(Throwable cause) {
		stop();
		this.forwarded.ended(this);
	}

	@Override
	public void ended() {
		this.forwarded.ended(this);
	}

	@Override
	public void releaseResources() {
		// all resources are released at the end of the exchange
	}

}
