package dev.sm.internal.routing.servlet;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardedHeaders;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.ForwardingInfo;
import dev.sm.internal.routing.forward.ProxiedRequest;
import dev.sm.internal.routing.forward.SocketRelay;
import dev.sm.internal.routing.forward.UnverifiableException;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.ReadListener;
import jakarta.servlet.RequestDispatcher;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.message.BasicHeader;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.util.function.ThrowingConsumer;

/**
 * Request in a servlet container that this instance forwards.
 */
final class ServletProxiedRequest implements ProxiedRequest {

	/**
	 * Attribute of a request whose response broke after its start was sent to the client.
	 */
	static final String BROKEN = ServletProxiedRequest.class.getName() + ".BROKEN";

	/**
	 * Attribute with the {@link Arrival} of a request that another instance has
	 * forwarded.
	 */
	static final String ARRIVAL = Arrival.class.getName();

	/**
	 * Attribute with the milliseconds that Tomcat waits for the window of an HTTP/2
	 * client.
	 */
	static final String WRITE_TIMEOUT = ServletProxiedRequest.class.getName() + ".WRITE_TIMEOUT";

	static final String CERTIFICATES = "jakarta.servlet.request.X509Certificate";

	/**
	 * Attribute that Tomcat sets if the address of a request is not that of its
	 * connection.
	 */
	static final String FORWARDED = "org.apache.tomcat.request.forwarded";

	/** Attribute that tells Tomcat whether a request may outlast its thread. */
	private static final String ASYNC_SUPPORTED = "org.apache.catalina.ASYNC_SUPPORTED";

	/** The bytes of a request's head besides its method, its URI and its headers. */
	static final int REQUEST_OVERHEAD = 14;

	/** Tomcat and Jetty put a write of this size into their buffers, and do not block. */
	private static final int SMALL_BODY = 4096;

	/** Jetty renames {@code Content-Length} to this when it decompresses a body. */
	private static final String COMPRESSED_LENGTH = "X-Content-Length";

	private static final Set<String> UPLOADS = Set.of("POST", "PUT", "PATCH");

	/** How many requests of one HTTP/2 connection Tomcat runs at once, by default. */
	private static final int MAX_STREAM_THREADS = 20;

	/** The last transfer of each connection that blocks. One at a time takes a thread. */
	private static final Map<String, CompletableFuture<?>> transfers = new ConcurrentHashMap<>();

	private static final Logger logger = LoggerFactory.getLogger(ServletProxiedRequest.class);

	private final HttpServletRequest request;

	private final HttpServletResponse response;

	private final ServletContainer container;

	private final String method;

	private final String uri;

	private final String connection;

	private final boolean blocks;

	private final long writeTimeout;

	private final long start = System.currentTimeMillis();

	private final long length;

	private final List<Header> headers = new ArrayList<>();

	private final ClientView client;

	private volatile @Nullable AsyncContext context;

	private volatile @Nullable Body body;

	private volatile @Nullable ResponseBody stream;

	private volatile boolean notModified;

	private volatile boolean clientLeft;

	/** Copies the head, because the container reuses a request whose client has left. */
	ServletProxiedRequest(HttpServletRequest request, HttpServletResponse response, ServletContainer container) {
		this.request = request;
		this.response = response;
		this.container = container;
		this.method = request.getMethod();
		this.connection = request.getServletConnection().getConnectionId();
		this.blocks = container == ServletContainer.TOMCAT && request.getProtocol().startsWith("HTTP/2");
		this.writeTimeout = (request.getAttribute(WRITE_TIMEOUT) instanceof Long millis) ? millis : 0;
		this.uri = uri(request);
		this.length = request.getContentLengthLong();
		for (String name : Collections.list(request.getHeaderNames())) {
			Collections.list(request.getHeaders(name))
				.forEach((value) -> this.headers.add(new BasicHeader(name, value)));
		}
		this.client = new ClientView(request.getScheme(), request.getServerName(), request.getServerPort(),
				request.getRemoteAddr(), request.getRemoteHost(), request.getRemotePort(),
				ClientView.encoded(request.getAttribute(CERTIFICATES)),
				ForwardedHeaders.added((name) -> request.getHeader(name) != null),
				String.join(", ", Collections.list(request.getHeaders("Connection"))));
	}

	/**
	 * Lets the request outlast its thread.
	 * @param forward called with whether the request has no body
	 * @param broken called instead if the body fails before that is known
	 */
	void start(Consumer<Boolean> forward, Runnable broken) throws IOException {
		if (this.container == ServletContainer.TOMCAT && !this.request.isAsyncSupported()) {
			// a valve forbids it by default; at the owner, that valve sees the response
			this.request.setAttribute(ASYNC_SUPPORTED, true);
		}
		AsyncContext context = this.request.startAsync(this.request, this.response);
		context.setTimeout(0);
		context.addListener(new Departure());
		this.context = context;
		if (!hasBody(this.request) || this.length > 0 || UPLOADS.contains(this.method)) {
			forward.accept(!hasBody(this.request));
			return;
		}
		// with HTTP/2, only reading tells whether a request without a length has a body
		Body body = new Body(this.request.getInputStream());
		this.body = body;
		AtomicBoolean known = new AtomicBoolean();
		body.start(() -> {
			if (known.compareAndSet(false, true)) {
				if (isReset()) {
					broken.run();
				}
				else {
					forward.accept(!body.readable);
				}
			}
		}, (failure) -> {
			if (known.compareAndSet(false, true)) {
				broken.run();
			}
		});
	}

	/** Returns the arrival of a request that another instance has forwarded. */
	static @Nullable Arrival arrival(HttpServletRequest request) {
		return (request.getAttribute(ARRIVAL) instanceof Arrival arrival) ? arrival : null;
	}

	/** Returns the path and the query as the client sent them. */
	static String uri(HttpServletRequest request) {
		return uri(request.getRequestURI(), request.getQueryString());
	}

	/** Returns a character for each byte: Jetty decodes what a client did not escape. */
	static String uri(@Nullable String path, @Nullable String query) {
		return new String(
				ForwardedHeaders.escape(path + ((query != null) ? "?" + query : "")).getBytes(StandardCharsets.UTF_8),
				StandardCharsets.ISO_8859_1);
	}

	/** Verifies the forwarding header of a request. */
	static ForwardingInfo verify(ForwardingHeaderReader reader, HttpServletRequest request, String signature)
			throws UnverifiableException {
		return reader.read(signature, request.getMethod(), uri(request));
	}

	/** Whether a request has a body that the client is still sending. */
	static boolean hasBody(HttpServletRequest request) {
		long length = request.getContentLengthLong();
		return length > 0 || request.getHeader("Transfer-Encoding") != null || (length < 0
				&& (request.getProtocol().startsWith("HTTP/2") || request.getHeader(COMPRESSED_LENGTH) != null));
	}

	@Override
	public String method() {
		return this.method;
	}

	@Override
	public String uri() {
		return this.uri;
	}

	@Override
	public void headers(BiConsumer<String, String> action) {
		this.headers.forEach((header) -> action.accept(header.getName(), header.getValue()));
	}

	@Override
	public long length() {
		return this.length;
	}

	@Override
	public ClientView client() {
		return this.client;
	}

	@Override
	public boolean hasClientLeft() {
		return this.clientLeft;
	}

	@Override
	public Source body() throws IOException {
		requireClient();
		Body begun = this.body;
		return (begun != null) ? begun : new Body(this.request.getInputStream());
	}

	/**
	 * Reads or writes a body. With HTTP/2, Tomcat blocks despite the listeners while the
	 * client's socket is full. That must not stop the threads that all forwarded requests
	 * share.
	 */
	private void transfer(Runnable task) {
		if (!this.blocks) {
			task.run();
			return;
		}
		CompletableFuture<Boolean> done = new CompletableFuture<>();
		done.thenRun(() -> transfers.remove(this.connection, done));
		Objects.requireNonNullElse(transfers.put(this.connection, done), CompletableFuture.completedFuture(true))
			.thenRunAsync(task, (turn) -> Objects.requireNonNull(this.context).start(turn))
			.whenComplete((result, gone) -> done.complete(true));
	}

	@Override
	public Object connection() {
		return this.connection;
	}

	@Override
	public int maxUploads() {
		return this.blocks ? MAX_STREAM_THREADS : Integer.MAX_VALUE;
	}

	/**
	 * With HTTP/2, Tomcat reports a reset as the regular end of the body, and the error
	 * later.
	 */
	private boolean isReset() {
		return this.blocks && this.request.getAttribute(RequestDispatcher.ERROR_EXCEPTION) != null;
	}

	/** With HTTP/2, Tomcat applies its timeout only to writes without a listener. */
	private void awaitClient(boolean waits) {
		if (this.writeTimeout > 0) {
			// Tomcat counts from the start of the request, by the time of day
			unlessGone((context) -> context
				.setTimeout(waits ? System.currentTimeMillis() - this.start + this.writeTimeout : 0));
		}
	}

	private boolean isChunked() {
		return this.headers.stream().anyMatch((header) -> header.getName().equalsIgnoreCase("Transfer-Encoding"));
	}

	private void requireClient() throws IOException {
		if (this.clientLeft) {
			throw new IOException("the client has gone");
		}
	}

	@Override
	public @Nullable Sink startResponse(HttpResponse ownerResponse, boolean body, Watcher watcher) throws IOException {
		requireClient();
		long length = copyHead(ownerResponse);
		this.notModified = ownerResponse.getCode() == HttpServletResponse.SC_NOT_MODIFIED;
		if (body && length >= 0 && length <= SMALL_BODY) {
			return new SmallResponse(watcher);
		}
		if (length >= 0) {
			this.response.setContentLengthLong(length);
		}
		if (!body) {
			return null;
		}
		boolean http2 = this.request.getProtocol().startsWith("HTTP/2");
		// Tomcat would send empty trailers over HTTP/2, which some clients refuse
		boolean late = http2 && this.container == ServletContainer.TOMCAT;
		ResponseBody stream = new ResponseBody(this.response.getOutputStream(), this::transfer, this::awaitClient,
				watcher, (trailers) -> {
					if (late) {
						this.response.setTrailerFields(() -> trailers);
					}
				});
		if (length < 0 && !late && (http2 || this.request.getProtocol().equals("HTTP/1.1"))) {
			this.response.setTrailerFields(stream::trailers);
		}
		this.stream = stream;
		stream.start(this.blocks ? length : -1);
		return stream;
	}

	/** The owner's headers replace those that the container has set, such as its date. */
	private long copyHead(HttpResponse ownerResponse) {
		this.response.setStatus(ownerResponse.getCode());
		Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
		return ForwardedHeaders.copyResponse(ownerResponse, (name, value) -> {
			if (names.add(name)) {
				this.response.setHeader(name, value);
			}
			else {
				this.response.addHeader(name, value);
			}
		});
	}

	@Override
	public void upgrade(SocketRelay relay) {
		try {
			requireClient();
			copyHead(relay.response());
			this.response.setHeader("Connection", "Upgrade");
			this.response.setHeader("Upgrade", "websocket");
			this.container.tunnel(this.request, relay);
		}
		catch (IOException | ServletException | RuntimeException ex) {
			logger.debug("Could not open a WebSocket", ex);
			relay.close();
		}
		complete();
	}

	/** A stream cannot be started twice. */
	@Override
	public boolean isCommitted() {
		return this.stream != null || this.response.isCommitted();
	}

	@Override
	public boolean isEventStream() {
		return !this.clientLeft && String.valueOf(this.response.getContentType()).startsWith("text/event-stream");
	}

	@Override
	public void reset() {
		this.response.reset();
	}

	@Override
	public void refuse(int status, String reason) {
		unlessGone((context) -> Refusal.send(this.response, status, reason));
		complete();
	}

	@Override
	public void complete() {
		if (!this.method.equals("HEAD") && !this.notModified) {
			unlessGone(AsyncContext::complete);
			return;
		}
		// without a flush, which may block, Jetty says that an unknown length is 0, and
		// Tomcat does not answer over HTTP/2
		unlessGone((context) -> context.start(() -> {
			unlessGone((same) -> this.response.flushBuffer());
			unlessGone(AsyncContext::complete);
		}));
	}

	@Override
	public void breakOff(Exception cause) {
		unlessGone((context) -> {
			if (this.container == ServletContainer.JETTY) {
				// its way to close the connection
				this.response.sendError(-1);
			}
			else {
				this.request.setAttribute(BROKEN, cause);
				context.dispatch();
			}
		});
	}

	/** After a failed read, Tomcat closes the connection without what it has buffered. */
	private void sendBadRequest() throws IOException {
		if (this.container == ServletContainer.TOMCAT && this.stream == null
				&& this.response.getStatus() == HttpServletResponse.SC_BAD_REQUEST) {
			this.response.getOutputStream().close();
		}
	}

	private void unlessGone(ThrowingConsumer<AsyncContext> action) {
		AsyncContext context = this.context;
		try {
			if (context != null && !this.clientLeft) {
				action.acceptWithException(context);
			}
		}
		catch (Exception ex) {
			logger.debug("The client has gone", ex);
		}
	}

	/** Body that is written at once. The container adds its length. */
	private final class SmallResponse implements Sink {

		private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

		private final Watcher watcher;

		private SmallResponse(Watcher watcher) {
			this.watcher = watcher;
		}

		@Override
		public void add(byte[] chunk) {
			this.bytes.writeBytes(chunk);
		}

		@Override
		public void end(List<? extends Header> trailers) {
			unlessGone((context) -> this.bytes.writeTo(ServletProxiedRequest.this.response.getOutputStream()));
			this.watcher.ended();
		}

	}

	/** Listener for the end of the request, after which the container reuses it. */
	private final class Departure implements AsyncListener {

		@Override
		public void onComplete(AsyncEvent event) {
			ServletProxiedRequest.this.clientLeft = true;
			ResponseBody stream = ServletProxiedRequest.this.stream;
			if (stream != null) {
				stream.abandon();
			}
		}

		@Override
		public void onError(AsyncEvent event) {
			// otherwise the container would run the error page
			unlessGone(AsyncContext::complete);
		}

		@Override
		public void onTimeout(AsyncEvent event) {
			if (ServletProxiedRequest.this.stream != null) {
				breakOff(new IOException("the client accepts no more data"));
			}
		}

		@Override
		public void onStartAsync(AsyncEvent event) {
			// it starts only once
		}

	}

	/** Body that the container receives without a thread that waits. */
	private final class Body implements Source, ReadListener {

		private final ServletInputStream in;

		private volatile Runnable ready = () -> {
		};

		private volatile Consumer<Throwable> failed = (cause) -> {
		};

		private volatile boolean readable;

		private volatile boolean complete;

		private Body(ServletInputStream in) {
			this.in = in;
		}

		@Override
		public void start(Runnable ready, Consumer<Throwable> failed) {
			this.ready = ready;
			this.failed = failed;
			if (this.readable) {
				// it was started before
				transfer(ready);
			}
			else if (this.in.isFinished()) {
				onAllDataRead();
			}
			else {
				this.in.setReadListener(this);
			}
		}

		@Override
		public void execute(Runnable reader) {
			transfer(reader);
		}

		@Override
		public int read(byte[] buffer) throws IOException {
			requireClient();
			while (!this.complete && this.readable && this.in.isReady()) {
				int read = this.in.read(buffer);
				if (read > 0) {
					return read;
				}
				if (read < 0) {
					this.complete = true;
				}
			}
			if (!this.complete) {
				return 0;
			}
			if (isReset()) {
				throw new IOException("the client has reset its request");
			}
			return -1;
		}

		@Override
		public List<Header> trailers() {
			HttpServletRequest request = ServletProxiedRequest.this.request;
			List<Header> trailers = new ArrayList<>();
			if (length() < 0 && request.isTrailerFieldsReady()) {
				request.getTrailerFields().forEach((name, value) -> trailers.add(new BasicHeader(name, value)));
			}
			return trailers;
		}

		@Override
		public void stop() {
			// the container discards the rest
		}

		@Override
		public void onDataAvailable() {
			this.readable = true;
			if (ServletProxiedRequest.this.container == ServletContainer.TOMCAT && isChunked()) {
				// If this thread reads the last chunk, Tomcat starts to wait for the next
				// request, and closes the connection at its timeout.
				unlessGone((context) -> context.start(this.ready));
			}
			else {
				this.ready.run();
			}
		}

		@Override
		public void onAllDataRead() {
			this.complete = true;
			this.ready.run();
		}

		@Override
		public void onError(Throwable failure) {
			this.failed.accept(failure);
			unlessGone((context) -> sendBadRequest());
		}

	}

}
