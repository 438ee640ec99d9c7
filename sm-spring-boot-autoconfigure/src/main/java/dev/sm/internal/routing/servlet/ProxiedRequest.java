package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.Nullable;

/**
 * Request that a web server has received and this instance forwards, with its response.
 * Each kind of web server has its own implementation.
 */
public interface ProxiedRequest {

	/**
	 * Returns the HTTP method.
	 * @return the method
	 */
	String method();

	/**
	 * Returns the path and the query as the client sent them.
	 * @return the path and the query
	 */
	String uri();

	/**
	 * Passes on each header with each of its values.
	 * @param action called with the name and the value
	 */
	void headers(BiConsumer<String, String> action);

	/**
	 * Returns the length of the body.
	 * @return the length in bytes, or a negative number if it is unknown
	 */
	long length();

	/**
	 * Returns the client as this instance sees it.
	 * @return the client
	 */
	ClientView client();

	/**
	 * Returns how the request arrived, if another instance has forwarded it.
	 * @return its arrival, or {@code null} if the client has sent the request
	 */
	@Nullable Arrival arrival();

	/**
	 * Returns the body, which is read once at most.
	 * @return the body
	 * @throws IOException if it cannot be read
	 */
	Source body() throws IOException;

	/**
	 * Starts the response with the status and headers of the owner.
	 * @param answer the owner's response
	 * @param body whether it has a body
	 * @param watcher notified of the progress of the body
	 * @return receives the body, or {@code null} if there is none
	 * @throws IOException if the client has gone
	 */
	@Nullable Sink answer(HttpResponse answer, boolean body, Watcher watcher) throws IOException;

	/**
	 * Whether the client may have received a part of the response.
	 * @return whether it may
	 */
	boolean isCommitted();

	/**
	 * Whether the response is an endless stream of events.
	 * @return whether it is
	 */
	boolean isEventStream();

	/** Discards a response that is not committed. */
	void reset();

	/**
	 * Rejects the request, which ends it.
	 * @param status the HTTP status
	 * @param reason the reason for the client
	 */
	void refuse(int status, String reason);

	/** Ends the request. */
	void complete();

	/**
	 * Aborts a committed response, so that the client sees that it is incomplete.
	 * @param cause the reason
	 */
	void breakOff(Exception cause);

	/** Body that a client sends. */
	interface Source {

		/**
		 * Starts to receive the body.
		 * @param ready called when there may be something to read, and at the end
		 * @param failed called if the client stops before the end
		 */
		void start(Runnable ready, Consumer<Throwable> failed);

		/**
		 * Reads what has arrived, without blocking. Only one thread reads at a time.
		 * @param buffer receives the bytes
		 * @return the number of bytes, 0 if nothing is there yet, or -1 at the end
		 * @throws IOException if the client stopped before the end
		 */
		int read(byte[] buffer) throws IOException;

		/** Stops to receive the body. */
		void stop();

	}

	/** Body that a client receives. */
	interface Sink {

		/**
		 * Adds a part.
		 * @param chunk the bytes, which no longer change
		 */
		void add(byte[] chunk);

		/** Ends the body. */
		void end();

	}

	/** Listener for the progress of a response's body. */
	interface Watcher {

		/**
		 * Called when the client has accepted some bytes, so that there is room for more.
		 * @param bytes the number of bytes
		 */
		void written(int bytes);

		/** Called when the client has accepted the whole body. */
		void ended();

		/**
		 * Called when the client accepts no more data.
		 * @param cause the reason
		 */
		void refused(Throwable cause);

	}

}
