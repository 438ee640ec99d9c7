package dev.sm.internal.routing.forward;

import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;

import org.apache.hc.core5.http.EntityDetails;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpConnection;
import org.apache.hc.core5.http.HttpRequest;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.HttpResponseInterceptor;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.impl.Http1StreamListener;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an upload going after its response has started. At a status of 300 or more,
 * HttpCore ends the upload with a regular last chunk, so the owner would take a part of
 * the body for the whole. This class hides the status while HttpCore decides that.
 * Thread-safe.
 */
final class EarlyResponses implements Http1StreamListener, HttpResponseInterceptor {

	/** No owner can send a header with this name. */
	private static final String STATUS = ":status";

	/** The connections whose owner has asked for the body. Some break before the end. */
	private final Set<HttpConnection> uploading = Collections
		.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

	@Override
	public void onResponseHead(HttpConnection connection, HttpResponse response) {
		int status = response.getCode();
		if (status == HttpStatus.SC_CONTINUE) {
			this.uploading.add(connection);
		}
		else if (status >= HttpStatus.SC_SUCCESS && this.uploading.remove(connection)
				&& status >= HttpStatus.SC_REDIRECTION) {
			response.addHeader(STATUS, status);
			response.setCode(HttpStatus.SC_OK);
		}
	}

	@Override
	public void process(HttpResponse response, @Nullable EntityDetails entity, HttpContext context) {
		Header status = response.getFirstHeader(STATUS);
		if (status != null) {
			response.removeHeader(status);
			response.setCode(Integer.parseInt(status.getValue()));
		}
	}

	@Override
	public void onRequestHead(HttpConnection connection, HttpRequest request) {
		// only responses matter
	}

	@Override
	public void onExchangeComplete(HttpConnection connection, boolean keepAlive) {
		// the head of the response was the last thing to see
	}

}
