package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.util.Collections;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import dev.sm.internal.routing.forward.Arrival;
import dev.sm.internal.routing.forward.ClientView;
import dev.sm.internal.routing.forward.ForwardedHeaders;
import dev.sm.internal.routing.forward.ForwardingHeaderReader;
import dev.sm.internal.routing.forward.ForwardingInfo;
import dev.sm.internal.routing.forward.ProxiedRequest;
import dev.sm.internal.routing.forward.UnverifiableException;
import jakarta.servlet.AsyncContext;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.ReadListener;
import jakarta.servlet.ServletInputStream;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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

	static final String CERTIFICATES = "jakarta.servlet.request.X509Certificate";

	/**
	 * Attribute that Tomcat sets if the address of a request is not that of its
	 * connection.
	 */
	static final String FORWARDED = "org.apache.tomcat.request.forwarded";

	private static final Logger logger = LoggerFactory.getLogger(ServletProxiedRequest.class);

	private final HttpServletRequest request;

	private final HttpServletResponse response;

	private final @Nullable AsyncContext context;

	private volatile boolean clientLeft;

	/**
	 * Wraps a request.
	 * @param context its asynchronous processing, or {@code null} if its thread waits
	 */
	ServletProxiedRequest(HttpServletRequest request, HttpServletResponse response, @Nullable AsyncContext context) {
		this.request = request;
		this.response = response;
		this.context = context;
		if (context != null) {
			context.addListener(new Departure());
		}
	}

	/** Returns the arrival of a request that another instance has forwarded. */
	static @Nullable Arrival arrival(HttpServletRequest request) {
		return (request.getAttribute(ARRIVAL) instanceof Arrival arrival) ? arrival : null;
	}

	/** Returns the path and the query as the client sent them. */
	static String uri(HttpServletRequest request) {
		String query = request.getQueryString();
		return request.getRequestURI() + ((query != null) ? "?" + query : "");
	}

	/** Verifies the forwarding header of a request. */
	static ForwardingInfo verify(ForwardingHeaderReader reader, HttpServletRequest request, String signature)
			throws UnverifiableException {
		return reader.read(signature, request.getMethod(), uri(request));
	}

	/** Whether a request has a body that the client is still sending. */
	static boolean hasBody(HttpServletRequest request) {
		return request.getContentLengthLong() > 0 || request.getHeader("Transfer-Encoding") != null
				|| (request.getContentLengthLong() < 0 && request.getProtocol().startsWith("HTTP/2"));
	}

	@Override
	public String method() {
		return this.request.getMethod();
	}

	@Override
	public String uri() {
		return uri(this.request);
	}

	@Override
	public void headers(BiConsumer<String, String> action) {
		for (String name : Collections.list(this.request.getHeaderNames())) {
			Collections.list(this.request.getHeaders(name)).forEach((value) -> action.accept(name, value));
		}
	}

	@Override
	public long length() {
		return this.request.getContentLengthLong();
	}

	@Override
	public ClientView client() {
		return new ClientView(this.request.getScheme(), this.request.getServerName(), this.request.getServerPort(),
				this.request.getRemoteAddr(), this.request.getRemoteHost(), this.request.getRemotePort(),
				ClientView.encoded(this.request.getAttribute(CERTIFICATES)),
				ForwardedHeaders.added((name) -> this.request.getHeader(name) != null),
				String.join(", ", Collections.list(this.request.getHeaders("Connection"))));
	}

	@Override
	public boolean hasClientLeft() {
		return this.clientLeft;
	}

	@Override
	public Source body() throws IOException {
		return new Body(this.request.getInputStream());
	}

	@Override
	public @Nullable Sink startResponse(HttpResponse ownerResponse, boolean body, Watcher watcher) throws IOException {
		this.response.setStatus(ownerResponse.getCode());
		long length = ForwardedHeaders.copyResponse(ownerResponse, this.response::addHeader);
		if (length >= 0) {
			this.response.setContentLengthLong(length);
		}
		if (!body) {
			return null;
		}
		ResponseBody sink = new ResponseBody(this.response.getOutputStream(), length < 0, watcher);
		sink.start();
		return sink;
	}

	@Override
	public boolean isCommitted() {
		return this.response.isCommitted();
	}

	@Override
	public boolean isEventStream() {
		return String.valueOf(this.response.getContentType()).startsWith("text/event-stream");
	}

	@Override
	public void reset() {
		this.response.reset();
	}

	@Override
	public void refuse(int status, String reason) {
		try {
			Refusal.send(this.response, status, reason);
		}
		catch (IOException | IllegalStateException ex) {
			logger.debug("The client has gone", ex);
		}
		complete();
	}

	@Override
	public void complete() {
		end(AsyncContext::complete);
	}

	@Override
	public void breakOff(Exception cause) {
		this.request.setAttribute(BROKEN, cause);
		end(AsyncContext::dispatch);
	}

	private void end(Consumer<AsyncContext> how) {
		try {
			if (this.context != null) {
				how.accept(this.context);
			}
		}
		catch (IllegalStateException ex) {
			logger.debug("The client has gone", ex);
		}
	}

	/** Listener for the end of the request, after which the container reuses it. */
	private final class Departure implements AsyncListener {

		@Override
		public void onComplete(AsyncEvent event) {
			ServletProxiedRequest.this.clientLeft = true;
		}

		@Override
		public void onError(AsyncEvent event) {
			// its completion follows
		}

		@Override
		public void onTimeout(AsyncEvent event) {
			// it has no timeout
		}

		@Override
		public void onStartAsync(AsyncEvent event) {
			// it starts only once
		}

	}

	/** Body that the container receives without a thread that waits. */
	private static final class Body implements Source, ReadListener {

		private final ServletInputStream in;

		private Runnable ready = () -> {
		};

		private Consumer<Throwable> failed = (cause) -> {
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
			if (this.in.isFinished()) {
				onAllDataRead();
			}
			else {
				this.in.setReadListener(this);
			}
		}

		@Override
		public int read(byte[] buffer) throws IOException {
			while (!this.complete && this.readable && this.in.isReady()) {
				int read = this.in.read(buffer);
				if (read != 0) {
					return read;
				}
			}
			return this.complete ? -1 : 0;
		}

		@Override
		public void stop() {
			// the container discards the rest
		}

		@Override
		public void onDataAvailable() {
			this.readable = true;
			this.ready.run();
		}

		@Override
		public void onAllDataRead() {
			this.complete = true;
			this.ready.run();
		}

		@Override
		public void onError(Throwable failure) {
			this.failed.accept(failure);
		}

	}

}
