package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.Nullable;

/**
 * Request that a web server has received and this instance forwards, with its response.
 * Each kind of web server has its own implementation.
 */
public interface ProxiedRequest {

	String method();

	/** Returns the path and the query as the client sent them. */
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

	/** Returns the client as this instance sees it. */
	ClientView client();

	/** Identifies the client's connection, which has many requests with HTTP/2. */
	Object connection();

	/** Returns how many streamed bodies of that connection an owner may get at once. */
	default int maxUploads() {
		return Integer.MAX_VALUE;
	}

	/** Whether the client has disconnected, as far as the web server knows. */
	boolean hasClientLeft();

	/**
	 * Returns the body, which is read once at most.
	 * @throws IOException if it cannot be read
	 */
	Source body() throws IOException;

	/**
	 * Starts the response with the status and headers of the owner.
	 * @param watcher notified of the progress of the body
	 * @return receives the body, or {@code null} if there is none
	 * @throws IOException if the client has gone
	 */
	@Nullable Sink startResponse(HttpResponse ownerResponse, boolean body, Watcher watcher) throws IOException;

	/**
	 * Sends the owner's response to a WebSocket handshake, and joins the connection with
	 * a relay. This ends the request.
	 */
	void upgrade(SocketRelay relay);

	/** Whether the client may have received a part of the response. */
	boolean isCommitted();

	/** Whether the response is an endless stream of events. */
	boolean isEventStream();

	/** Discards a response that is not committed. */
	void reset();

	/** Rejects the request, which ends it. */
	void refuse(int status, String reason);

	/** Ends the request. */
	void complete();

	/** Aborts a committed response, so that the client sees that it is incomplete. */
	void breakOff(Exception cause);

	/** Body that a client sends. */
	interface Source {

		/** Runs a task where it may read. */
		default void execute(Runnable reader) {
			reader.run();
		}

		/**
		 * Starts to receive the body.
		 * @param ready called when there may be something to read, and at the end
		 * @param failed called if the client stops before the end
		 */
		void start(Runnable ready, Consumer<Throwable> failed);

		/**
		 * Reads what has arrived, without blocking. Only one thread reads at a time.
		 * @return the number of bytes, 0 if nothing is there yet, or -1 at the end
		 * @throws IOException if the client stopped before the end
		 */
		int read(byte[] buffer) throws IOException;

		/** Returns the trailers, after the end of the body. */
		default List<Header> trailers() {
			return List.of();
		}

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
		void end(List<? extends Header> trailers);

	}

	/** Listener for the progress of a response's body. */
	interface Watcher {

		/**
		 * Called when the client has accepted some bytes, so that there is room for more.
		 */
		void written(int bytes);

		/** Called when the client has accepted the whole body. */
		void ended();

		/** Called when the client accepts no more data. */
		void refused(Throwable cause);

	}

}
